/** Finds how far a restarted node must apply the log that it recovered. */
import { logIndex } from './entry.ts';
import type { LogIndex, RecoveredState } from './types.ts';

/**
 * Returns the index of the last command that may have been acknowledged before this start, or of an
 * earlier entry. The entries after it do not change the state machine: they are membership changes,
 * and the no-op entries that start terms.
 */
export function lastInherited(recovered: RecoveredState): LogIndex {
  const { firstIndex, lastIndex, snapshot, termRuns, membershipEntries } = recovered;
  const harmless = new Set<number>(membershipEntries.map(({ index }) => index));
  for (const { first, term } of termRuns) {
    // The log may begin in the middle of the snapshot's term.
    if (first !== firstIndex || term !== snapshot?.term) harmless.add(first);
  }
  let last: number = lastIndex;
  while (harmless.has(last)) last -= 1;
  return logIndex(last);
}
