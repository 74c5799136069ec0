import { createHash } from 'node:crypto';
import type { Caller } from '../../registry/index.ts';
import { OffHeapValue } from '../../machine-state/off-heap.ts';

/** A side effect that a command requested, and that is not acknowledged yet. */
export interface PendingEffect<E> {
  /**
   * A unique id, which is the same on every delivery. Store it together with the work as an
   * idempotency key, so that the work is done only once. It is `index/number`, except for the
   * effects of timers and schedules, which keep their ids when a restore repeats them.
   */
  readonly id: string;
  /** The log index of the command that requested the effect. */
  readonly index: number;
  /** The effect's position among those that its command requested, from 0. */
  readonly number: number;
  readonly effect: E;
}

/**
 * A pending effect as queries list it. From cluster level 4 it includes its date and failed
 * attempts.
 */
export type ListedEffect<E> = PendingEffect<E> & Partial<Omit<EffectNote, 'calls' | 'isSuspect'>>;

/** The metadata that the state stores for an effect, from cluster level 4. */
export interface EffectNote {
  /** When the effect was requested, in ms since 1970. */
  readonly date: number;
  /** The index of the command, if the effect's id does not begin with it. */
  readonly index?: number;
  /** The number of failed handler calls. The field `error` describes the last failure. */
  readonly attempts?: number;
  readonly error?: string;
  /** The number of calls that began. Those beyond `attempts` still run, or were lost. */
  readonly calls?: number;
  /** Whether the last call has failed so recently that it may still end its process. */
  readonly isSuspect?: true;
}

/** An effect's id with the number of a call that begins, or the negated number to refund it. */
export type CallCount = readonly [id: string, call: number];

/** The leader's report of a failed handler call. */
export interface EffectFailure {
  readonly id: string;
  readonly attempts: number;
  readonly error: string;
  /** Whether the effect has no attempts left. */
  readonly isLast: boolean;
  /** See `EffectNote`. */
  readonly isSuspect?: true;
}

/** Access to the pending effects in this node's copy of a state machine. */
export interface EffectSource<E> {
  /**
   * Returns the currently unacknowledged effects, and passes later ones to `listener` until
   * `unfollow` is called. `onDropped` is called if the machine is dropped, along with its effects.
   */
  follow(
    listener: (made: readonly PendingEffect<E>[]) => void,
    onDropped: () => void,
  ): Iterator<PendingEffect<E>>;
  unfollow(): void;
  has(id: string): boolean;
  noteOf(id: string): EffectNote | undefined;
  /** The ids of the effects with a call that began, and has no outcome. */
  unfinished(): readonly string[];
}

export { MAX_BATCH } from '../../registry/index.ts';
/** `apply` rejects a report of a failure with a longer text, so changing this needs a new level. */
export const MAX_ERROR_CHARS = 500;

/** The number of calls since the last recorded failure that have no outcome, or are suspect. */
export function unfinishedCalls(note: EffectNote | undefined): number {
  return note?.isSuspect ? 1 : (note?.calls ?? 0) - (note?.attempts ?? 0);
}

/** `origin` is the index of the command, or what `originOf` returns. */
export function effectId(origin: number | string, number: number): string {
  return `${origin}/${number}`;
}

/**
 * Names the run of a timer or schedule without its log index, which a restore changes. The due date
 * of `after` changes too, but a timer fires only once. Several machines may have a schedule of one
 * name, and the hash keeps the id short and in ASCII. Ids are replicated: never change this.
 */
export function originOf(machine: string, caller: Caller): string | undefined {
  if (caller.type === 'timer') return `t${caller.id}`;
  if (caller.type !== 'schedule') return undefined;
  const hash = createHash('sha256').update(`${machine}\0${caller.name}`).digest('hex');
  return `s${hash.slice(0, 16)}-${caller.due}`;
}

export function pendingEffect<E>(id: string, stored: unknown, note?: EffectNote): PendingEffect<E> {
  const [index, number] = id.split('/').map(Number);
  return storedEffect(id, note?.index ?? index!, number!, stored);
}

/**
 * Builds a `PendingEffect` from a stored value. An off-heap value is decoded only when `effect` is
 * read, so that queued effects do not fill the heap.
 */
export function storedEffect<E>(
  id: string,
  index: number,
  number: number,
  stored: unknown,
): PendingEffect<E> {
  if (!(stored instanceof OffHeapValue)) return { id, index, number, effect: stored as E };
  return {
    id,
    index,
    number,
    get effect() {
      return stored.read() as E;
    },
  };
}
