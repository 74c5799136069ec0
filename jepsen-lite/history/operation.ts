/**
 * Client calls and their results. Each operation is one line of JSON, so that any program can write
 * a history and have it checked.
 */

/**
 * - `ok`: the call returned, and `output` is its result.
 * - `fail`: the call certainly had no effect, now or later.
 * - `info`: the outcome is unknown: the call may have had an effect, or may still have one.
 */
export type OperationType = 'ok' | 'fail' | 'info';

/** One call of one client. A process makes one call after another. */
export interface Operation {
  /**
   * The number of the process. After an `info`, the client continues under another number, since
   * that call may still take effect.
   */
  readonly process: number;
  /** The name of the call: `get`, `put`, `cas`, `delete`, `lock`, `unlock`, ... */
  readonly f: string;
  /** The key of the call; absent if the call concerns all keys. */
  readonly key?: string;
  /** The argument of the call; for `cas` it is `[from, to]`. */
  readonly value?: unknown;
  /** The time of the call, in nanoseconds on one monotonic clock for the whole history. */
  readonly call: number;
  /** The time of the return; null for `info`, which may take effect at any time after `call`. */
  readonly return: number | null;
  readonly type: OperationType;
  readonly output: unknown;
  /**
   * The registry's revision after a write, or as of a read. Checkers use it as a hint for the
   * order, and verify it.
   */
  readonly revision?: number;
  /** The error code, unless the type is `ok`. */
  readonly error?: string;
  /** The node that was called. */
  readonly node?: string;
}
