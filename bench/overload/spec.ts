/** The messages between the row `overload` and its processes. */

export const OVERLOAD_CALLS = [
  'put',
  'many locks',
  'put of 20 KB',
  'one lock',
  'update',
  'update of many keys',
  'jobs',
] as const;
export type OverloadCall = (typeof OVERLOAD_CALLS)[number];

/** The response to `role` is that of the own node. All others are `Figures`. */
export type OverloadRequest =
  | 'role'
  /** Each caller awaits one call after another. */
  | { type: 'loop'; call: OverloadCall; callers: number; forMs: number }
  /** Calls arrive at a fixed rate, whatever becomes of them. */
  | { type: 'flood'; call: OverloadCall; perSecond: number; forMs: number }
  /** A few puts under a lock, beside the flood of another process. */
  | { type: 'quiet'; forMs: number };
