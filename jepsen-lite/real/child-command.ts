import type { RpcCall } from './own-machine/node-rpc.ts';

/** Maps an address to the port to connect to instead; all are on loopback. */
export type Routes = Readonly<Record<string, number>>;

/** The environment variable with the first routes of a process, as JSON. */
export const ROUTES_VARIABLE = 'JEPSEN_LITE_ROUTES';

/** Commands to a node's process; `child-preload.ts` executes them there. */
export type ChildCommand =
  /** Makes the process's clock and timers run at `rate` times real speed. */
  | { readonly type: 'clockRate'; readonly rate: number }
  /** Makes the process's clock jump ahead by `byMs`. */
  | { readonly type: 'clockJump'; readonly byMs: number }
  /** Simulates a host suspend: the monotonic clock stands still during the process's next pause. */
  | { readonly type: 'fallAsleep' }
  | { readonly type: 'routes'; readonly routes: Routes }
  /** Blocks the process's event loop for `forMs`. */
  | { readonly type: 'stall'; readonly forMs: number }
  /** Blocks each iteration of the event loop for `iterationMs`, until `forMs` or `endLoad`. */
  | { readonly type: 'beginLoad'; readonly iterationMs: number; readonly forMs: number }
  | { readonly type: 'endLoad' }
  /** A call that the node itself handles, in `own-machine/node-main.ts`. */
  | RpcCall;
