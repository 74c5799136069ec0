/** The messages between the rows `service` and `busy`, and their processes. */

export type ServiceSpec =
  | { readonly system: 'holdfast'; readonly library: string }
  | { readonly system: 'redis'; readonly library: string; readonly port: number };

export type ServiceCall = 'put' | 'get' | 'local get' | 'withLock';

export interface ServiceLoad {
  readonly call: ServiceCall;
  readonly inFlight: number;
  readonly measureMs: number;
}

export interface Turn {
  readonly calls: number;
  readonly tookMs: number;
}

/** The figures of each kind of timed call since the last report. */
export type BusyReport = Partial<
  Record<ServiceCall, Record<'meanMs' | 'failed' | 'rssMiB', number>>
>;

/**
 * The response to a load is a `Turn`, that to `role` the role of the own node, and that to `report`
 * a `BusyReport`. Blocking the thread, and beginning a timed call, have no response.
 */
export type ServiceRequest =
  | ServiceLoad
  | 'role'
  | 'report'
  | { readonly blockMs: number }
  | { readonly timed: ServiceCall };

/** The script that releases a lock in Redis. */
export const RELEASE =
  "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
