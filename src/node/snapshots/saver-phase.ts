/**
 * The phases of the `SnapshotSaver`, and what keeps it from beginning a snapshot.
 *
 *       idle ──────begin──────> saving ──────end──────> idle
 *         │ hurry                 │ hurry
 *      stopping ───begin───> saving-at-stop ──end──> stopping
 *
 * `stop` leads from every phase to `stopped`.
 */

/** `Save` is the snapshot in progress. From `hurry` on, snapshots are not throttled. */
export type SaverPhase<Save> =
  | { readonly type: 'idle' | 'stopping' | 'stopped'; readonly save?: undefined }
  | { readonly type: 'saving' | 'saving-at-stop'; readonly save: Save };

export type SaverEvent<Save> =
  | { readonly type: 'begin'; readonly save: Save }
  | { readonly type: 'end' | 'hurry' | 'stop' };

export function nextPhase<Save>(
  phase: SaverPhase<Save>,
  event: SaverEvent<Save>,
): SaverPhase<Save> {
  if (phase.type === 'stopped' || event.type === 'stop') return { type: 'stopped' };
  const { save } = phase;
  if (event.type === 'hurry') return save ? { type: 'saving-at-stop', save } : { type: 'stopping' };
  const isCalm = phase.type === 'idle' || phase.type === 'saving';
  if (event.type !== 'begin') return { type: isCalm ? 'idle' : 'stopping' };
  return { type: isCalm ? 'saving' : 'saving-at-stop', save: save ?? event.save };
}

/** What is true of a node at the moment, and may keep it from saving a snapshot. */
export interface Conditions {
  readonly stopped: boolean;
  readonly saving: boolean;
  /** A snapshot is being restored, or a command is partly applied. */
  readonly unreadable: boolean;
  /** No snapshot may be taken at the last applied entry. */
  readonly forbidden: boolean;
  /** The node still applies the log that its store had at the start. */
  readonly replaying: boolean;
  /**
   * It replays, and the state is large, so saving is slow. That counts only until a second snapshot
   * is due, so that a node that is killed repeatedly makes progress.
   */
  readonly replayingLarge: boolean;
  /** The state may be wrong: see `StateMachine.isSuspect`. */
  readonly suspect: boolean;
  /** It may be wrong, and the log that could show why does not threaten the disk yet. */
  readonly keepsLog: boolean;
  /** The last snapshot has failed. */
  readonly failed: boolean;
}

/** Each reason for a snapshot, with the conditions that block it, in the order of precedence. */
const BLOCKERS: Record<SaveReason, readonly (keyof Conditions)[]> = {
  /** An applied entry is a point of the schedule, or follows one whose snapshot is overdue. */
  scheduled: ['stopped', 'forbidden', 'keepsLog', 'replayingLarge', 'saving'],
  /** At a tick: a snapshot is overdue, the log is quiet, or permissions are unsaved. */
  tick: ['stopped', 'saving', 'replaying', 'unreadable', 'forbidden', 'keepsLog'],
  requested: ['stopped', 'saving', 'unreadable', 'forbidden'],
  /** A follower needs a fresh and right state. It can wait for a snapshot in progress. */
  repair: ['stopped', 'failed', 'suspect', 'forbidden'],
  /** The node stops, and a snapshot helps its next start. */
  restart: ['stopped', 'replaying', 'keepsLog'],
  /** The node stops, and has dropped a machine, or is saving a large state already. */
  unfinished: ['stopped', 'replaying'],
};

export type SaveReason = 'scheduled' | 'tick' | 'requested' | 'repair' | 'restart' | 'unfinished';

export function blocker(conditions: Conditions, reason: SaveReason): keyof Conditions | undefined {
  return BLOCKERS[reason].find((name) => conditions[name]);
}
