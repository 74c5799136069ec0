/** The rules of locks in their simplest form, and the encoding of a place's value. */
import type { LockHolder, LockTerms } from '../../src/registry/index.ts';

export interface ModelPlace extends LockHolder {
  readonly terms: LockTerms;
}

/**
 * Whether the last place of a queue holds the lock: alone, as a reader among readers, or with a
 * semaphore in which each place is within its own limit. No place overtakes another, so the whole
 * queue before it counts.
 */
export function mayHold(line: readonly Pick<ModelPlace, 'terms'>[]): boolean {
  if (line.length === 1 || line.every(({ terms }) => terms.mode === 'shared')) return true;
  if (line[0]!.terms.limit === 1) return false;
  let permits = 0;
  return line.every(({ terms }) => {
    permits += terms.permits;
    return terms.mode === 'semaphore' && permits <= terms.limit;
  });
}

export function holderOf({ session, token }: ModelPlace): LockHolder {
  return { session, token };
}

const MODES = ['exclusive', 'shared', 'semaphore'] as const;

/**
 * Encodes small numbers only: mode, permits, limit, then the delay in groups of 7 bits, the lowest
 * first.
 */
export function valueOf(terms: LockTerms, metadata: Uint8Array): Uint8Array {
  const { mode, permits, limit, delayMs } = terms;
  const delay = delayMs < 128 ? [delayMs] : [(delayMs % 128) + 128, Math.floor(delayMs / 128)];
  return new Uint8Array([MODES.indexOf(mode), permits, limit, ...delay, ...metadata]);
}

export function termsOf(value: Uint8Array): LockTerms {
  const [mode, permits, limit, low, high] = [...value];
  const delayMs = low! < 128 ? low! : low! - 128 + high! * 128;
  return { mode: MODES[mode!]!, permits: permits!, limit: limit!, delayMs };
}
