/** Options of a network client, and of the registry of a client or node. */

import type { Duration } from './common.ts';

/** Options of a registry. */
export interface RegistryOptions {
  /**
   * The name that identifies this client to operators: in `sessions`, next to its locks, and in
   * node logs. By default it is the program's file name, followed by the node id for the registry
   * of an embedded node.
   */
  readonly name?: string;
  /**
   * The default `timeout` of calls, and the maximum time for `connect` to reach a node; 5 s by
   * default. Time spent waiting for a lock does not count: see `wait`. Without this option, a call
   * gets up to 30 s while every iteration of the process's event loop takes more than 0.2 s.
   */
  readonly requestTimeout?: Duration;
  /** TTL of keys put without `ttl` and without `persist: true`. By default they never expire. */
  readonly defaultTtl?: Duration;
  /** TTL of the registry's own session, and of sessions opened without a `ttl`; 15 s by default. */
  readonly sessionTtl?: Duration;
  /**
   * Give each write a sequence number in the registry's own session, so that retries are
   * deduplicated. True by default. With `false`, a write whose response is lost fails with outcome
   * `unknown`, and the registry opens its own session only when a call such as `lock` requires one.
   */
  readonly exactlyOnce?: boolean;
  /**
   * Maximum number of calls in flight, 10,000 by default. Further calls reject with `overloaded`.
   * Calls that wait in an overloaded client do not count.
   * Each node also limits the calls of a client: see `serviceLimits.maxRequestsInFlight`.
   */
  readonly maxInFlight?: number;
}

/** TLS settings for connections to the nodes. Keys and certificates are in PEM format. */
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

/** The client's credentials, for clusters with users. */
export interface LoginOptions {
  /**
   * Log in as this user, with `password`. A client without credentials has the rights of its
   * certificate and of the guest roles. The password is hashed locally and never leaves the
   * process.
   */
  readonly user?: string;
  /**
   * The password of `user`, or a function that returns it. The function is called when the password
   * is first needed, and again after the password has changed in the cluster.
   *
   * @example
   * const password = () => readFile('/run/secrets/holdfast', 'utf8').then((text) => text.trim());
   */
  readonly password?: string | (() => string | Promise<string>);
  /** Log in with this token (`hf1.…`) instead of `user` and `password`. */
  readonly token?: string;
}

/** Options of `connect` and `statusOf`. */
export interface ConnectOptions extends RegistryOptions, LoginOptions {
  /**
   * Addresses of the nodes to connect to first, as `host:port`. One reachable node is enough: the
   * client learns the other members from it, and follows membership changes.
   */
  readonly endpoints: readonly string[];
  /** The expected cluster name. The client does not connect to a cluster with another name. */
  readonly clusterName?: string;
  /**
   * The expected cluster id, as shown in a node's status. The client does not connect to a cluster
   * with another id, even if that cluster has the same name or was restored from this one. By
   * default the client stays with the first cluster that has a leader or returns data, and follows
   * it through restores.
   */
  readonly clusterId?: string;
  /**
   * The nodes' `secret`, instead of `tls`. Of several, in a list or separated by commas, the first
   * is presented and all are accepted.
   */
  readonly secret?: string | readonly string[] | undefined;
  readonly tls?: ClientTls;
}

/**
 * How to discover the addresses of a cluster's nodes:
 *
 * - `dns:NAME:PORT`: the addresses of a name, from the system resolver.
 * - `srv:NAME`: the SRV records of a name, which include ports.
 * - `dns://SERVER/NAME:PORT` and `srv://SERVER/NAME` query that DNS server, such as
 *   `10.0.0.2:8600`. The targets of SRV records are resolved there too, or else by the system.
 * - `local:FIRST-LAST`: these ports of 127.0.0.1, which need not all be in use.
 * - A list of `host:port`, or a function that returns one. The function is called repeatedly.
 */
export type Discover =
  | string
  | readonly string[]
  | (() => readonly string[] | Promise<readonly string[]>);

/** Options of `connect` and `statusOf` for a cluster whose addresses change. */
export interface DiscoverOptions extends Omit<ConnectOptions, 'endpoints'> {
  /**
   * How to find the nodes' addresses. Discovery runs at the start, and again whenever none of the
   * known addresses is usable.
   */
  readonly discover: Discover;
  readonly endpoints?: readonly string[];
}
