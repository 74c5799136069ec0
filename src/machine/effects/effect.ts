import { OffHeapValue } from '../state/off-heap.ts';

/** A side effect that a command requested, and that is not acknowledged yet. */
export interface PendingEffect<E> {
  /**
   * A unique id, `index/number`, which is the same on every delivery. Store it together with the
   * work as an idempotency key, so that the work is done only once.
   */
  readonly id: string;
  /** The log index of its command. */
  readonly index: number;
  /** Its position among the effects of its command, from 0. */
  readonly number: number;
  readonly effect: E;
}

/** A pending effect in a list. From cluster level 4 it includes its date and failed attempts. */
export type ListedEffect<E> = PendingEffect<E> & Partial<EffectNote>;

/** The metadata that the state stores for an effect, from cluster level 4. */
export interface EffectNote {
  /** When the effect was requested, in ms since 1970. */
  readonly date: number;
  /** The number of failed handler calls. `error` is the last error. */
  readonly attempts?: number;
  readonly error?: string;
}

/** The leader's report of a failed handler call. */
export interface EffectFailure {
  readonly id: string;
  readonly attempts: number;
  readonly error: string;
  /** Whether the effect has no attempts left. */
  readonly isLast: boolean;
}

export { MAX_BATCH } from '../../registry/index.ts';
export const MAX_ERROR_CHARS = 500;

export function effectId(index: number, number: number): string {
  return `${index}/${number}`;
}

export function pendingEffect<E>(id: string, stored: unknown): PendingEffect<E> {
  const [index, number] = id.split('/').map(Number);
  return storedEffect(id, index!, number!, stored);
}

/** An effect that is stored off-heap is decoded lazily, so it stays there while it is queued. */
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
