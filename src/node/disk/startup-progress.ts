/** Formats the progress of long startup work, with an estimate of the remaining time. */

/** Progress through a known total, such as bytes of a snapshot or entries of the log. */
export interface StartupProgress {
  readonly done: number;
  readonly all: number;
  readonly tookMs: number;
}

/**
 * The remaining time is estimated only after `ESTIMATED_AFTER_MS`, and once more than the fraction
 * `ESTIMATED_FROM` of the work is done.
 */
const ESTIMATED_AFTER_MS = 500;
const ESTIMATED_FROM = 0.05;
/**
 * The fewest log entries that a progress message mentions. Fewer are applied too quickly to matter.
 */
const MANY_ENTRIES = 20_000;

export function progressText(work: string, { done, all, tookMs }: StartupProgress): string {
  const text = `${work}: ${Math.floor((100 * done) / Math.max(1, all))}%`;
  if (tookMs < ESTIMATED_AFTER_MS || done <= ESTIMATED_FROM * all) return text;
  const leftMs = (tookMs * (all - done)) / done;
  return `${text}, about ${Math.ceil(leftMs / 1000)} s left`;
}

/** Describes the progress of a snapshot restore, and how many log entries follow it. */
export function restoreText(restored: StartupProgress, entries: number): string {
  const text = progressText('is restoring its state from a snapshot', restored);
  return entries < MANY_ENTRIES ? text : `${text}, and will then apply ${entries} log entries`;
}
