/** The sentence about a recovery, for the log, `status` and the live page. */
import type { Recovery } from '../base/index.ts';

/** How long `status` and the live page report a recovery. */
const RECENT_MS = 24 * 3_600_000;

/** Says what may have been lost; '' unless the recovery was shortly before the date `now`. */
export function recoveryNote(recovery: Recovery | undefined, now: number): string {
  if (recovery === undefined || now - recovery.date >= RECENT_MS) return '';
  const { date, keptRevision, keptDate } = recovery;
  const kept = `revision ${keptRevision}${keptDate === 0 ? '' : ` (${dateText(keptDate)})`}`;
  const loss =
    keptRevision === 0
      ? 'all earlier data are lost, since no replica with data survived'
      : `writes acknowledged between ${kept} and then may be lost`;
  return `the cluster lost its majority, and was recovered at ${dateText(date)}: ${loss}`;
}

function dateText(date: number): string {
  return new Date(date).toISOString();
}
