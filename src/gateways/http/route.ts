import type { HttpRequest } from '../../connections/index.ts';
import type { HttpNode } from './http-node.ts';
import type { Reply } from './reply.ts';
import type { RequestBody } from './request-body.ts';
import type { Right } from './rights.ts';
import type { Principal } from './auth/principal.ts';
import type { LiveData } from './ui/live-data.ts';

/** One request, on its way to its route. */
export interface Call {
  /** Undefined until the node takes part in its cluster. */
  readonly node: HttpNode | undefined;
  /** What a node does that has found its cluster and does not take part yet. */
  readonly preparing: string | undefined;
  readonly etcdVersion: string | undefined;
  readonly live: LiveData | undefined;
  /** Undefined for probes, for metrics, and while `live` is. */
  readonly principal: Principal | undefined;
  readonly query: URLSearchParams;
  readonly request: HttpRequest;
  readonly body: RequestBody;
}

export interface Route {
  readonly right: Right;
  handle(call: Call): Reply | Promise<Reply>;
}
