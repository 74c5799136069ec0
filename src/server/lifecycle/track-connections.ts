import { ConnectionTracker } from '../../connections/index.ts';
import type { Environment } from '../../node/index.ts';
import type { ServiceLimits } from '../limits.ts';
import { connectionsHeapBytes } from './state-budget.ts';

/** Creates the tracker that all ports of one node share. */
export function trackConnections(
  log: Environment['log'],
  limits: ServiceLimits,
): ConnectionTracker {
  return new ConnectionTracker(log, { ...limits, maxHeapBytes: connectionsHeapBytes() });
}
