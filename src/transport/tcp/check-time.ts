import type { TransportEnvironment } from '../environment.ts';

/**
 * Returns the ms until the next periodic check: one interval, give or take a half. The checks of a
 * node fall on multiples of their intervals, so an idle node wakes up once for all of them.
 */
export function untilCheck(environment: TransportEnvironment, intervalMs: number): number {
  const now = environment.now();
  return Math.ceil((Math.round(now / intervalMs) + 1) * intervalMs - now);
}
