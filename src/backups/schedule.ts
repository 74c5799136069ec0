/** When a leader saves the changes that no backup has. */
import { KIB, MIB } from '../base/index.ts';

/** Without `backupInterval`, the changes of a small state are in the storage within ten seconds. */
const SMALL = { bytes: 4 * MIB, everyMs: 8_000 };
export const DEFAULT_EVERY_MS = 60_000;
/** Backups take at most this share of the time, and this much of the network on average. */
const MAX_SHARE = 1 / 20;
const MAX_BYTES_PER_MS = KIB;
const MAX_PAUSE_MS = 3_600_000;
const RETRY_MS = 10_000;
/** The same for a stop, in which a kill may come at any moment. */
const URGENT = { share: 1 / 3, everyMs: 1_000 };

export interface ScheduleView {
  /** The option `backupInterval`. */
  readonly everyMs: number | undefined;
  readonly stateBytes: number;
  /** Whether a replica, or the holder on one machine, is stopping. */
  readonly isUrgent: boolean;
  /** A restore must not let a removed user in again. */
  readonly haveUsersChanged: boolean;
  /** The newest backup, if it is of this epoch. Its age is negative under a wrong clock. */
  readonly last: { readonly ageMs: number; readonly bytes: number } | undefined;
  /** This leader's last upload, which may have failed. Its age counts from its beginning. */
  readonly attempt:
    | { readonly ageMs: number; readonly tookMs: number; readonly wasUrgent: boolean }
    | undefined;
}

export function isDue(view: ScheduleView): boolean {
  const { stateBytes, last, attempt } = view;
  if (view.isUrgent) {
    if (attempt?.wasUrgent !== true) return true;
    return attempt.ageMs >= Math.max(URGENT.everyMs, restMs(view, URGENT.share));
  }
  const everyMs = view.everyMs ?? (stateBytes <= SMALL.bytes ? SMALL.everyMs : DEFAULT_EVERY_MS);
  const leastMs = Math.max(Math.min(everyMs, RETRY_MS), restMs(view, MAX_SHARE));
  if (attempt !== undefined && attempt.ageMs < leastMs) return false;
  if (last === undefined || last.ageMs < 0 || view.haveUsersChanged) return true;
  return last.ageMs >= Math.max(everyMs, last.bytes / MAX_BYTES_PER_MS);
}

/** A slow storage must not space out the backups of a small state. */
function restMs({ attempt, stateBytes }: ScheduleView, share: number): number {
  const bySizeMs = stateBytes <= SMALL.bytes ? 0 : (4 * stateBytes) / MAX_BYTES_PER_MS;
  return Math.min((attempt?.tookMs ?? 0) / share, bySizeMs, MAX_PAUSE_MS);
}
