/** Adapts the `weather` fault (an unreliable network) to real sockets. */
import type { Fault } from './fault.ts';

/**
 * The minimum delay of a `weather` fault without loss or corruption. TCP cannot duplicate messages,
 * so the fault might otherwise do nothing.
 */
const LEAST_DELAY_MS = 20;

/**
 * Adapts a `weather` fault to TCP, which neither duplicates nor reorders bytes, and breaks the
 * connection if it cannot deliver them. Returns other faults unchanged.
 */
export function overTcp<T extends Fault>(fault: T): T {
  if (fault.type !== 'weather') return fault;
  const delayMs = Math.max(fault.delayMs, fault.loss > 0 || fault.corrupt > 0 ? 0 : LEAST_DELAY_MS);
  return { ...fault, delayMs, duplicate: 0, isOverTcp: true };
}
