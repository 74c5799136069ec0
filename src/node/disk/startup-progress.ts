/** Says how far long work has come that a node does at its start, and when it will be done. */

/** Part of a known amount, such as bytes of a snapshot or entries of the log. */
export interface StartupProgress {
  readonly done: number;
  readonly all: number;
  readonly tookMs: number;
}

/** Before that much time has passed and work is done, nobody can tell how long the rest takes. */
const ESTIMATED_AFTER_MS = 500;
const ESTIMATED_FROM = 0.05;
/** Fewer log entries take no time worth mentioning. */
const MANY_ENTRIES = 20_000;

export function progressText(work: string, { done, all, tookMs }: StartupProgress): string {
  const text = `${work}: ${Math.floor((100 * done) / Math.max(1, all))}%`;
  if (tookMs < ESTIMATED_AFTER_MS || done <= ESTIMATED_FROM * all) return text;
  const leftMs = (tookMs * (all - done)) / done;
  return `${text}, about ${Math.ceil(leftMs / 1000)} s left`;
}

/** How far the restore of a snapshot is, and how many log entries are to be applied after it. */
export function restoreText(restored: StartupProgress, entries: number): string {
  const text = progressText('restores its state from a snapshot', restored);
  return entries < MANY_ENTRIES ? text : `${text}, then applies ${entries} log entries`;
}
