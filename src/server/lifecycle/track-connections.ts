import { ConnectionTracker } from '../../connections/index.ts';
import type { Environment } from '../../node/index.ts';
import { DEFAULT_SERVICE_LIMITS, type ServiceLimits } from '../limits.ts';
import { givenSettings } from './setting-schema.ts';
import { connectionsHeapBytes } from './state-budget.ts';

/** Creates the tracker that all ports of one node share. */
export function trackConnections(
  log: Environment['log'],
  limits: Partial<ServiceLimits> = {},
): ConnectionTracker {
  const all = { ...DEFAULT_SERVICE_LIMITS, ...givenSettings(limits) };
  return new ConnectionTracker(log, { ...all, maxHeapBytes: connectionsHeapBytes() });
}
