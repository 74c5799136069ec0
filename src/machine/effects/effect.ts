import { OffHeapValue } from '../state/off-heap.ts';

/** Something that a command asked for and that is not acknowledged yet. */
export interface PendingEffect<E> {
  /**
   * The same each time the effect is given out, and never that of another: `index/number`. Where it
   * is stored together with the work, the work is done once.
   */
  readonly id: string;
  /** The log index of its command. */
  readonly index: number;
  /** Counts the effects of a command from 0. */
  readonly number: number;
  readonly effect: E;
}

/** A pending effect in a list. From level 4 on it has a date, and shows failed attempts. */
export type ListedEffect<E> = PendingEffect<E> & Partial<EffectNote>;

/** What the state keeps about an effect, from level 4 on. */
export interface EffectNote {
  /** When it was made, in ms since 1970. */
  readonly date: number;
  /** The number of failed calls of the handler, and the last error. */
  readonly attempts?: number;
  readonly error?: string;
}

/** The leader's report of a failed call. */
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

/** An effect that is stored outside of the heap stays there while it waits for a handler. */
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
