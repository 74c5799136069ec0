import type { RpcCall } from './own-machine/node-rpc.ts';

/** Maps an address to the port to connect to instead; all are on loopback. */
export type Routes = Readonly<Record<string, number>>;

/** The environment variable with the first routes of a process, as JSON. */
export const ROUTES_VARIABLE = 'JEPSEN_LITE_ROUTES';

/** Commands to a node's process; `child-preload.ts` executes them there. */
export type ChildCommand =
  /** Its clock and its timers run faster than the platform's by this factor. */
  | { readonly type: 'clockRate'; readonly rate: number }
  /** Its clock jumps ahead by this much. */
  | { readonly type: 'clockJump'; readonly byMs: number }
  /** Its machine sleeps for the duration of the process's next pause. */
  | { readonly type: 'fallAsleep' }
  | { readonly type: 'routes'; readonly routes: Routes }
  /** Its event loop is blocked. */
  | { readonly type: 'stall'; readonly forMs: number }
  /** For the node itself: see `own-machine/node-main.ts`. */
  | RpcCall;
