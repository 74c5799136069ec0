import type { TransportEnvironment } from '../environment.ts';
import type { TcpLimits } from './options.ts';

/**
 * Returns the ms until a stream's next keepalive: one interval, give or take a half. All streams of
 * a node send theirs at the same moment, so an idle node wakes up once for all of them.
 */
export function untilPing(environment: TransportEnvironment, limits: TcpLimits): number {
  const { pingIntervalMs } = limits;
  const now = environment.now?.() ?? 0;
  return Math.ceil((Math.round(now / pingIntervalMs) + 1) * pingIntervalMs - now);
}
