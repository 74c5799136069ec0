/** The messages between the row `service` and its processes. */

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

/** The response to a load is a `Turn`, and that to `role` the role of the own node. */
export type ServiceRequest = ServiceLoad | 'role';
