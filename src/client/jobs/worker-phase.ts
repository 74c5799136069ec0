/**
 * The phases of a worker, and the command that each calls for.
 *
 *     running ──stop──> draining ──left──> left ──close──> closed
 *                           └<──session────┘
 *
 * In `left` the cluster knows that the worker claims no more. A new session must say so again.
 */
import { unreachable, type HoldfastError } from '../../base/index.ts';
import { JOB_LIMITS, type EndedRun, type SyncJobsCommand } from '../../registry/schema/index.ts';
import type { WantedJobs, WorkerIdentity } from '../../registry/schema/index.ts';
import { isHeldBack } from '../link/errors.ts';

export interface WorkerState {
  readonly phase: 'running' | 'draining' | 'left' | 'closed';
  /** Whether a failed command may have claimed jobs. */
  readonly isInDoubt: boolean;
  /** Whether the node rejects claims. One that has diverged still takes results without them. */
  readonly isRejected: boolean;
  /** Whether a recovered cluster has held claims back. The next command does all but claim. */
  readonly isHeldBack: boolean;
}

export type WorkerEvent =
  | { readonly type: 'stop' | 'session' | 'close' }
  | { readonly type: 'applied'; readonly command: SyncJobsCommand }
  | { readonly type: 'failed'; readonly error: HoldfastError };

export const FIRST_STATE: WorkerState = {
  phase: 'running',
  isInDoubt: false,
  isRejected: false,
  isHeldBack: false,
};

export function nextState(state: WorkerState, event: WorkerEvent): WorkerState {
  const { phase, isInDoubt, isRejected } = state;
  switch (event.type) {
    case 'stop':
      return phase === 'running' ? { ...state, phase: 'draining' } : state;
    case 'session':
      return phase === 'left' ? { ...state, phase: 'draining' } : state;
    case 'close':
      return { ...state, phase: 'closed' };
    case 'applied':
      return {
        phase: phase === 'draining' && event.command.isLeaving ? 'left' : phase,
        isInDoubt: false,
        isRejected: isRejected && event.command.wants.length === 0,
        isHeldBack: false,
      };
    case 'failed':
      return {
        phase,
        isInDoubt: isInDoubt || event.error.outcome !== 'not-applied',
        isRejected: isRejected || event.error.code === 'quarantined',
        isHeldBack: state.isHeldBack || isHeldBack(event.error),
      };
    default:
      return unreachable(event);
  }
}

/** What a worker has to say. */
export interface Agenda {
  readonly worker: WorkerIdentity;
  /** The results that the cluster has not recorded yet. */
  readonly ended: readonly EndedRun[];
  /** The requests of the queues that have a reason to ask. */
  readonly wants: readonly WantedJobs[];
  /** The queues that have neither a handler nor a run any more. */
  readonly leaves: readonly string[];
  /** Returns the tokens of the runs that have not ended. */
  readonly tokens: () => readonly number[];
}

/** Returns undefined if there is nothing to send. */
export function nextCommand(state: WorkerState, agenda: Agenda): SyncJobsCommand | undefined {
  const { phase, isInDoubt, isRejected } = state;
  let chars = 0;
  // The texts of a command's results together are no longer than a job's data.
  const fits = (end: EndedRun): boolean =>
    (chars += (end[4]?.length ?? 0) + (end[5]?.length ?? 0)) <= JOB_LIMITS.dataChars;
  const ended = agenda.ended.slice(0, JOB_LIMITS.batch).filter(fits);
  const hasMoreEnded = ended.length < agenda.ended.length;
  // The cluster would repeat the runs whose ends it has not learned.
  const mayLeave = agenda.leaves.length > 0 && !hasMoreEnded;
  const leaves = mayLeave ? agenda.leaves : undefined;
  // Claims wait for the results. Otherwise those could pile up, and a crash would repeat them all.
  const mayClaim = phase === 'running' && !hasMoreEnded && !(isRejected && ended.length > 0);
  const asked = mayClaim ? agenda.wants : [];
  const wants = state.isHeldBack ? asked.map((want) => ({ ...want, count: 0 })) : asked;
  const isLeaving = phase === 'draining' || undefined;
  if (wants.length + ended.length === 0 && !isLeaving && !leaves && !isInDoubt) return undefined;
  const holds = isInDoubt ? [...agenda.tokens(), ...agenda.ended.map((end) => end[1])] : undefined;
  const isKnown = wants.length > 0 && wants.every(({ policy }) => policy === undefined);
  const worker = isKnown ? undefined : agenda.worker;
  return { type: 'sync', worker, ended, wants, holds, isLeaving, leaves };
}
