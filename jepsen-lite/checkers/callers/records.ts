/**
 * What the workload `holds` records. A *caller* is one piece of a program's work. It takes one
 * lock, possibly several times, and each call that takes the lock is a *hold*.
 *
 * | `f`            | key  | `value`    | `output`                                  |
 * |----------------|------|------------|-------------------------------------------|
 * | `caller`       | lock | `Caller`   |                                           |
 * | a `HoldCall`   | lock | `Take`     | the token, or null if the program stopped |
 * | `lead`         |      | `Lead`     |                                           |
 * | `section`      | lock | `Section`  |                                           |
 * | `competed`     | locks |           | whether a calm call succeeded             |
 * | `holding`      |      | hold ids   | (their signals have not aborted)          |
 * | `lost`         | lock | hold id    | the code of the signal's reason           |
 * | `end`          | lock | hold id    |                                           |
 * | `break`        | lock | the token  |                                           |
 * | a `GuardedCall`| lock | `Guarded`  | the key's version, if it has changed      |
 * | `unawaited`    | key  | program    | the number of the call; and `revision`    |
 * | `stop`         |      | program    | whether it returned before the process died |
 * | `left`         | lock | program    | the sessions in the queue after `stop`    |
 * | `start`, `fault`, `exit` | | program | a `ProgramKind`, a `ProgramFault`, the node's error |
 * | `transfer`, `healed` | |        |                                           |
 */

export const PROGRAM_KINDS = [
  'client',
  'embedded',
  'replica',
  'worker',
  'replicaInWorker',
] as const;
export type ProgramKind = (typeof PROGRAM_KINDS)[number];

export function hasWorker(kind: ProgramKind): boolean {
  return kind === 'worker' || kind === 'replicaInWorker';
}

export type ProgramFault = 'pause' | 'workerSticks' | 'workerDies';

export const HOLD_CALLS = ['withLock', 'acquire', 'lock', 'putLock', 'campaign'] as const;
export type HoldCall = (typeof HOLD_CALLS)[number];

/** The writes to a lock's key. `count` is a put of the number that it has read, plus one. */
export const GUARDED_CALLS = ['count', 'increment', 'delete'] as const;
export type GuardedCall = (typeof GUARDED_CALLS)[number];

/** A caller's session: opened by its first call, passed to all its calls, or the client's own. */
export type SessionUse = 'opened' | 'given' | 'own';

/** Recorded before the caller opens its session. */
export interface Caller {
  readonly caller: number;
  readonly program: string;
  readonly session: SessionUse;
  /** The TTL of its session; 0 for the client's own, which may be older than the caller. */
  readonly ttlMs: number;
}

export interface Take {
  readonly hold: number;
  readonly caller: number;
  readonly delayMs: number;
  /** Whether the caller has another hold. */
  readonly isNested: boolean;
}

/** One lock of a function that has begun under a list of locks. */
export interface Section {
  readonly hold: number;
  readonly token: number;
  /** 1 for an exclusive lock. */
  readonly limit: number;
}

/** One item of `leaderships()`. */
export interface Lead {
  readonly hold: number;
  readonly node: string;
  readonly term: number;
}

export interface Guarded {
  readonly caller: number;
  /** The highest token that the caller has got. */
  readonly token: number;
  /** For `count`: the version of the key that it has read; 0 if there was no key. */
  readonly read?: number;
}

/** How often a program that is not paused reads the signals of its holds. */
export const LOOK_MS = 40;
