import type { HttpRequest } from '../../connections/index.ts';
import type { HttpNode } from './http-node.ts';
import type { Reply } from './reply.ts';
import type { RequestBody } from './request-body.ts';
import type { Right } from './rights.ts';
import type { Principal } from './auth/principal.ts';
import type { LiveData } from './ui/live-data.ts';

/** One request, as a route's handler receives it. */
export interface Call {
  /** The node; undefined until it has joined its cluster. */
  readonly node: HttpNode | undefined;
  /** Describes the node's startup work between finding its cluster and taking part in it. */
  readonly preparing: string | undefined;
  readonly etcdVersion: string | undefined;
  readonly live: LiveData | undefined;
  /**
   * The request's identity; undefined for routes that need no login, and while the node is
   * starting.
   */
  readonly principal: Principal | undefined;
  readonly query: URLSearchParams;
  readonly request: HttpRequest;
  readonly body: RequestBody;
}

export interface Route {
  readonly right: Right;
  handle(call: Call): Reply | Promise<Reply>;
}
