import type { Key } from './common.ts';
import type { GetOptions, ReadOptions } from './keys.ts';
import type { SessionDetails } from './sessions.ts';

/** Options of `sessions`. */
export interface SessionsOptions extends GetOptions {
  /** Maximum number of sessions to return; 0, the default, returns all. */
  readonly limit?: number;
  /** Only sessions with a higher id: pass the last id of the previous page. */
  readonly after?: number;
}

/** Options of `session`. */
export interface SessionKeysOptions extends ReadOptions {
  /** Maximum number of key names to return; 0, the default, returns all. */
  readonly limit?: number;
  /** Only names after this one: pass the last name of the previous page. */
  readonly after?: Key;
}

/** An open session, as `session` returns it. */
export interface SessionWithKeys extends SessionDetails {
  /** Time until the session expires unless it is renewed. */
  readonly remainingMs: number;
  /**
   * The keys that are deleted when the session ends, in key order. Entries of lock queues, tables
   * and maps are not included.
   */
  readonly keyNames: readonly string[];
}
