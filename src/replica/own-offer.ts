/** What a replica announces of itself, and how often. */
import { handOverLateMs } from '../base/index.ts';
import type { Offer } from '../transport/index.ts';
import type { Closing } from './closing.ts';
import type { ReplicaSettings } from './contract.ts';
import type { NodeSlot } from './node-slot.ts';
import type { HandOver, Phase } from './phase.ts';

/**
 * The interval between a replica's offers to the leader. `QUICK_OFFER_MS` applies instead while
 * the replica is not ready, is leaving or knows no leader, and while a change of roles is pending.
 */
export const OFFER_MS = 500;
export const QUICK_OFFER_MS = 100;
/** The interval while its node is an idle follower. The leader knows from Raft that it is alive. */
export const IDLE_OFFER_MS = 2_000;

interface OwnState {
  readonly clusterId: string;
  readonly nowMs: number;
  readonly startedAtMs: number;
  readonly phase: Phase;
  readonly slot: NodeSlot;
  readonly closing: Closing | undefined;
}

export function ownOffer(settings: ReplicaSettings, own: OwnState): Offer {
  const { id, address, zone, versions } = settings;
  const { clusterId, nowMs, slot } = own;
  const { readiness, handOver } = own.phase;
  const { ready, role, leader, unhealthy, catchingUp } = slot.status() ?? {};
  // A machine holds up only the replica's start, and not that of a node which it starts later.
  const holdsLog = role !== 'joining' && leader !== undefined && !unhealthy && !catchingUp;
  return {
    id,
    address,
    zone,
    state: stateOf(handOver, nowMs),
    ...(handOver && own.closing?.offered(handOver)),
    ...versions,
    clusterId,
    uptimeMs: nowMs - own.startedAtMs,
    readyMs: readiness.type === 'ready' ? nowMs - readiness.atMs : undefined,
    isFilled: ready === true || (readiness.type === 'ready' && holdsLog),
    hasStoreFailed: slot.raft?.hasStoreFailed,
    isLeader: role === 'leader',
  };
}

function stateOf(handOver: HandOver | undefined, nowMs: number): Offer['state'] {
  if (handOver === undefined) return 'up';
  return nowMs - handOver.sinceMs >= handOverLateMs(handOver.forMs) ? 'late' : 'leaving';
}
