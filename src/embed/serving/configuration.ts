import { RELEASE } from '../../base/index.ts';
import type { NodeSetup } from '../setup/setup.ts';

/** The options that a node runs with, defaults included. It leaves out all secrets. */
export function shownConfiguration({ server, ports }: NodeSetup): Record<string, unknown> {
  const { id, clusterName, settings, serviceLimits, holdLevel, skipEntries, audit, tls } = server;
  return {
    release: RELEASE,
    id,
    listen: ports.listen,
    peers: Object.fromEntries(server.peers),
    routes: Object.fromEntries(server.routes),
    clusterName,
    settings,
    serviceLimits,
    holdLevel,
    skipEntries,
    machines: server.machines.map(({ name }) => name),
    http: ports.http ?? false,
    etcd: ports.etcd,
    audit,
    hasSecret: ports.hasSecret,
    tls: tls !== undefined && {
      requiresCertificates: tls.ca !== undefined && tls.clientCertificates !== 'optional',
      serverName: tls.serverName,
      peerCertificates: tls.peerCertificates,
      hasJoinToken: tls.joinToken !== undefined,
    },
  };
}
