/**
 * The phases of a replica. It stays ready for good: a later fault of the cluster must not make the
 * orchestrator take the whole service down.
 *
 *     waiting ──readiness──> ready ──announce──> draining ──leave──> leaving ──end──> ended
 *
 * `announce`, `leave` and `end` also lead there from every earlier phase.
 */
import { unreachable } from '../base/index.ts';
import type { Readiness } from './readiness.ts';

/** A hand-over that began at `sinceMs`, and ends after `forMs` at the latest. */
export interface HandOver {
  readonly sinceMs: number;
  readonly forMs: number;
}

/** In `draining` the replica hands over, but its program still needs it. */
export type Phase = { readonly readiness: Readiness } & (
  | { readonly type: 'waiting' | 'ready' | 'ended'; readonly handOver?: undefined }
  | { readonly type: 'draining' | 'leaving'; readonly handOver: HandOver }
);

export type ReplicaEvent =
  | { readonly type: 'readiness'; readonly readiness: Readiness }
  | { readonly type: 'announce' | 'leave'; readonly handOver: HandOver }
  | { readonly type: 'end' };

export const FIRST_PHASE: Phase = { type: 'waiting', readiness: { type: 'searching' } };

export function nextPhase(phase: Phase, event: ReplicaEvent): Phase {
  const { readiness, handOver } = phase;
  if (phase.type === 'ended') return phase;
  switch (event.type) {
    case 'readiness': {
      const isReady = event.readiness.type === 'ready';
      if (phase.type === 'ready') return phase;
      if (handOver === undefined) return { ...event, type: isReady ? 'ready' : 'waiting' };
      return isReady || readiness.type === 'ready'
        ? phase
        : { ...phase, readiness: event.readiness };
    }
    case 'announce':
      return handOver ? phase : { type: 'draining', readiness, handOver: event.handOver };
    case 'leave': {
      const isShorter = handOver === undefined || endOf(event.handOver) < endOf(handOver);
      return { type: 'leaving', readiness, handOver: isShorter ? event.handOver : handOver };
    }
    case 'end':
      return { type: 'ended', readiness };
    default:
      return unreachable(event);
  }
}

/** What a replica does after each of its offers. */
export type Duty =
  | { readonly type: 'leave'; readonly handOver: HandOver }
  | { readonly type: 'closeNode' | 'wait' | 'rememberCluster' | 'none' };

export interface ClusterFacts {
  /** The cluster has stopped with a final backup. */
  readonly isOver: boolean;
  readonly isSurveying: boolean;
}

export function dutyOf(phase: Phase, { isOver, isSurveying }: ClusterFacts): Duty {
  if (phase.type === 'leaving') return { type: 'leave', handOver: phase.handOver };
  // The next cluster may begin, so this one must serve no reads to a program that drains.
  if (isOver && phase.type === 'draining') return { type: 'closeNode' };
  if (phase.type === 'waiting') return { type: 'wait' };
  if (phase.type === 'ready' && !isSurveying) return { type: 'rememberCluster' };
  return { type: 'none' };
}

function endOf({ sinceMs, forMs }: HandOver): number {
  return sinceMs + forMs;
}
