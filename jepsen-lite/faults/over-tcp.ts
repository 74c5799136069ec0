/** Adapts the `weather` fault (an unreliable network) to real sockets. */
import type { Fault } from './fault.ts';

/** A `weather` fault that would only repeat messages delays them by at least this much. */
const LEAST_DELAY_MS = 20;

/**
 * TCP neither repeats bytes nor lets them overtake each other, and what it cannot deliver ends the
 * connection. Other faults stay as they are.
 */
export function overTcp<T extends Fault>(fault: T): T {
  if (fault.type !== 'weather') return fault;
  const delayMs = Math.max(fault.delayMs, fault.loss > 0 || fault.corrupt > 0 ? 0 : LEAST_DELAY_MS);
  return { ...fault, delayMs, duplicate: 0, isOverTcp: true };
}
