import { handshakeTimeoutOf } from '../../base/index.ts';
import { ConnectionTracker } from '../../connections/index.ts';
import type { Environment, NodeSettings } from '../../node/index.ts';
import type { ServiceLimits } from '../limits.ts';
import { connectionsHeapBytes } from './state-budget.ts';

/** Creates the tracker that all ports of one node share. */
export function trackConnections(
  log: Environment['log'],
  limits: ServiceLimits,
  { electionTimeoutMs = 0 }: Partial<NodeSettings> = {},
): ConnectionTracker {
  const handshakeTimeoutMs = handshakeTimeoutOf(electionTimeoutMs);
  const maxHeapBytes = connectionsHeapBytes();
  return new ConnectionTracker(log, { ...limits, handshakeTimeoutMs, maxHeapBytes });
}
