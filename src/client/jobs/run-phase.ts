/** The phases of a run in its process. */

/**
 * - `overdue`: the default timeout has aborted the signal, but the run lasts with its handler.
 * - `aborted`, `stopping`: the handler has a moment to end. After a stop the run is no attempt.
 * - `abandoned`: the run has ended without its handler, whose success may still cancel a repeat.
 */
export type RunPhase = 'running' | 'overdue' | 'aborted' | 'stopping' | 'abandoned' | 'ended';
export type RunEvent = 'overrun' | 'abort' | 'stop' | 'abandon' | 'settle';

const NEXT: Record<RunPhase, Partial<Record<RunEvent, RunPhase>>> = {
  running: { overrun: 'overdue', abort: 'aborted', stop: 'stopping', settle: 'ended' },
  overdue: { abort: 'aborted', stop: 'stopping', settle: 'ended' },
  aborted: { abandon: 'abandoned', settle: 'ended' },
  stopping: { abandon: 'abandoned', settle: 'ended' },
  abandoned: { settle: 'ended' },
  ended: {},
};

export function nextRunPhase(phase: RunPhase, event: RunEvent): RunPhase {
  return NEXT[phase][event] ?? phase;
}

/**
 * Returns what to report when the handler settles in a phase.
 * @param hasNoticed whether the abort has reached the handler, which may have returned early
 */
export function outcomeOf(
  phase: RunPhase,
  hasThrown: boolean,
  hasNoticed: boolean,
): 'done' | 'failed' | 'returned' | undefined {
  if (!hasThrown && (phase === 'running' || !hasNoticed)) return 'done';
  if (phase === 'abandoned') return undefined;
  return phase === 'stopping' ? 'returned' : 'failed';
}
