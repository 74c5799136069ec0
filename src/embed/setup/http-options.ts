import { z } from 'zod';
import { HoldfastError } from '../../base/index.ts';
import { addressSchema, describeIssues, optionsSchema } from '../../protocol/index.ts';
import { hostOf, isAnyInterface, parseAddress, type HostAndPort } from '../../wire/index.ts';

/** Where a node serves HTTP, if not on its own port. */
export interface HttpOptions {
  /** `host:port`; port 0 selects a free port. */
  readonly listen: string;
  /**
   * Whether this port uses TLS, with the node's certificate; by default it does if the node has
   * `tls`. Without TLS, only programs on this machine can see keys, locks and sessions there.
   * With `secret`, the port has no live page: run `holdfast page`.
   */
  readonly tls?: boolean;
  /**
   * `false` disables the live page and the routes that it reads, so that only probes and metrics
   * are served; `true` by default. Without `listen` it applies to the node's own port.
   */
  readonly page?: boolean;
}

const ownPort = { listen: addressSchema, tls: z.boolean().optional() };
const page = z.boolean().optional();
const schema = z.union(
  [z.boolean(), optionsSchema({ page: z.boolean() }), optionsSchema({ ...ownPort, page })],
  "http must be true, false, { listen: 'host:port' } or { page: false }",
);

/** Where to serve HTTP: nowhere, on the node's port, or on a separate one. */
export type HttpBinding =
  | { readonly type: 'off' }
  | { readonly type: 'node'; readonly hasPage: boolean }
  | {
      readonly type: 'own';
      readonly hasPage: boolean;
      readonly listen: HostAndPort;
      readonly tls: boolean | undefined;
    };

/**
 * Validates the option `http`, and returns where to serve HTTP.
 * @param node the address on which the node itself listens
 * @throws HoldfastError `invalid-argument`
 */
export function httpBinding(
  http: boolean | Partial<HttpOptions> | undefined,
  node: string,
): HttpBinding {
  if (http === undefined || http === false) return { type: 'off' };
  const checked = schema.safeParse(http);
  if (!checked.success) {
    throw new HoldfastError('invalid-argument', `http: ${describeIssues(checked.error)}`);
  }
  const { listen: own, tls, page: hasPage = true } = http === true ? {} : http;
  if (own === undefined) return { type: 'node', hasPage };
  const listen = parseAddress(own);
  if (isPortOf(node, listen)) {
    const remedy = 'for HTTP on the same port, use true (--http on)';
    throw new HoldfastError('invalid-argument', `http: the node listens on ${node}: ${remedy}`);
  }
  return { type: 'own', hasPage, listen, tls };
}

function isPortOf(node: string, { host, port }: HostAndPort): boolean {
  if (port === 0 || hostOf(node) === undefined) return false;
  const own = parseAddress(node);
  const isAny = [host, own.host].some(isAnyInterface);
  return own.port === port && (isAny || own.host === host);
}
