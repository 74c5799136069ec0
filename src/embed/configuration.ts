import { RELEASE } from '../base/index.ts';
import type { HttpOptions } from './http-options.ts';
import type { ServerOptions } from '../server/index.ts';
import { resolveOptions } from '../server/lifecycle/server-options.ts';
import { isOfSecret } from '../wire/index.ts';

/** The options that a node runs with, defaults included. It leaves out all secrets. */
export function shownConfiguration(
  options: ServerOptions & {
    readonly http?: boolean | Partial<HttpOptions>;
    readonly etcd?: boolean;
  },
): Record<string, unknown> {
  const { peers, routes, machines, ...resolved } = resolveOptions(options);
  const { tls, http = false, etcd = false } = options;
  return {
    release: RELEASE,
    ...resolved,
    listen: options.listen,
    peers: Object.fromEntries(peers),
    routes: Object.fromEntries(routes),
    machines: machines.map(({ name }) => name),
    http,
    etcd,
    audit: options.audit,
    hasSecret: isOfSecret(tls),
    tls: tls !== undefined && {
      requiresCertificates: tls.ca !== undefined && tls.clientCertificates !== 'optional',
      serverName: tls.serverName,
      peerCertificates: tls.peerCertificates,
      hasJoinToken: tls.joinToken !== undefined,
    },
  };
}
