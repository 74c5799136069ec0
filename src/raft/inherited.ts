/** Finds how far a restarted node must apply the log that it recovered. */
import { logIndex } from './entry.ts';
import type { LogIndex, RecoveredState } from './types.ts';

/**
 * Returns the index through which the recovered log must be applied for the state to hold every
 * write that was acknowledged before the restart. Trailing membership entries and the no-ops that
 * start terms are skipped, since they do not change the state machine.
 */
export function lastInherited(recovered: RecoveredState): LogIndex {
  const { firstIndex, lastIndex, snapshot, termRuns, membershipEntries } = recovered;
  const harmless = new Set<number>(membershipEntries.map(({ index }) => index));
  for (const { first, term } of termRuns) {
    // The first entry of a term is a no-op. But if the log begins in the middle of the snapshot's
    // term, its first entry may be a command.
    if (first !== firstIndex || term !== snapshot?.term) harmless.add(first);
  }
  let last: number = lastIndex;
  while (harmless.has(last)) last -= 1;
  return logIndex(last);
}
