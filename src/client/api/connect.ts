/** Options of a network client, and of the registry of a client or node. */

import type { Duration } from './common.ts';

/** Options of a registry. */
export interface RegistryOptions {
  /**
   * The name by which operators see this client: in `sessions`, beside its locks, and in the logs
   * of nodes. By default the file name of the program; for the registry of an embedded node, its id
   * too.
   */
  readonly name?: string;
  /**
   * Maximum time for a call without a `timeout` of its own, and for `connect` to reach a node; 5 s
   * by default. Time spent waiting for a lock does not count: see `wait`.
   */
  readonly requestTimeout?: Duration;
  /** TTL of keys put without `ttl` and without `persist: true`. By default they never expire. */
  readonly defaultTtl?: Duration;
  /** TTL of the registry's own session, and of sessions opened without a `ttl`; 15 s by default. */
  readonly sessionTtl?: Duration;
  /**
   * Number the writes in the registry's own session, so that a write can be retried without being
   * applied twice. True by default. With `false` a write whose answer is lost fails with outcome
   * `unknown`, and the registry opens a session of its own only when a call needs one, such as a
   * lock.
   */
  readonly exactlyOnce?: boolean;
  /**
   * Maximum number of calls in progress, 10,000 by default. Further calls are refused with
   * `overloaded`. Each node also limits the calls of a client: `serviceLimits.maxRequestsInFlight`.
   */
  readonly maxInFlight?: number;
}

/** TLS settings for connections to the nodes. Keys and certificates are PEM texts. */
export interface ClientTls {
  /**
   * Certificate authorities that the client trusts to sign the nodes' certificates; by default
   * those of the system.
   */
  readonly ca?: string | Uint8Array;
  /** The client's certificate and private key, for clusters that require them. */
  readonly cert?: string | Uint8Array;
  readonly key?: string | Uint8Array;
  /**
   * Host name that the nodes' certificates must have, when it differs from the one in the endpoint.
   */
  readonly serverName?: string;
}

/** Says who the client is, for clusters with users. */
export interface LoginOptions {
  /**
   * Log in as this user, with `password`. Without it the client may do what its certificate allows,
   * and what everybody may. The password is hashed here and never leaves the program.
   */
  readonly user?: string;
  /**
   * The password of `user`, or a function that returns it. The function is called when the password
   * is needed, and again if it has changed since.
   * @example
   * const password = () => readFile('/run/secrets/holdfast', 'utf8').then((text) => text.trim());
   */
  readonly password?: string | (() => string | Promise<string>);
  /** Log in with this token (`hf1.…`), in place of `user` and `password`. */
  readonly token?: string;
}

/** Options of `connect` and `statusOf`. */
export interface ConnectOptions extends RegistryOptions, LoginOptions {
  /**
   * Addresses of nodes to connect to first, as `host:port`. One that responds is enough: the client
   * learns the other members from it, and follows them as they change.
   */
  readonly endpoints: readonly string[];
  /** Refuse to connect to a cluster with another name. */
  readonly clusterName?: string;
  /**
   * Refuse to connect to a cluster with another id, even if it has the same name or was restored
   * from this one. By default the client stays with the first cluster it reaches, and follows it
   * through restores. The status of a node contains the id.
   */
  readonly clusterId?: string;
  readonly tls?: ClientTls;
}

/**
 * Where to find the replicas of a service:
 * - `dns:NAME:PORT`: the addresses of a name, as the system resolves it.
 * - `srv:NAME`: the SRV records of a name, which have ports of their own.
 * - `dns://SERVER/NAME:PORT` and `srv://SERVER/NAME` ask that DNS server, such as `10.0.0.2:8600`.
 * - A list of `host:port`, or a function that returns one. It is called again whenever needed.
 */
export type Discover =
  string | readonly string[] | (() => readonly string[] | Promise<readonly string[]>);

/** Options of `connect` and `statusOf` for a cluster whose addresses change. */
export interface DiscoverOptions extends Omit<ConnectOptions, 'endpoints'> {
  /** Asked at the start, and again when none of the known addresses serves. */
  readonly discover: Discover;
  readonly endpoints?: readonly string[];
}
