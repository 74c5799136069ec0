/**
 * A release of a machine without `appliedIndex` changes its database, and leaves the index as it
 * was. So a store notes after its vote that its machine saves the index, and a start with any other
 * machine deletes the note. The index that a start finds without the note may be stale.
 *
 * The note names that index, which is never trusted. So it can be written before the restore, and
 * stays true if the restore breaks off, or the database loses it in a power cut.
 */
import { supports } from '../../base/index.ts';
import type { RecoveredLog } from '../../log-store/index.ts';
import { levelOf, type LogIndex } from '../../raft/index.ts';
import type { NodeOptions } from '../runtime/contract.ts';
import { staleIndexIn } from '../runtime/protection.ts';
import { appliedIndexOf, isResumable, loggedMembership } from './resume.ts';

/** Returns the applied index that this start must not trust; undefined if it needs no note. */
export function findStaleIndex(
  { stateMachine, mayKeepState }: NodeOptions,
  recovered: RecoveredLog,
): LogIndex | undefined {
  if (!mayKeepState || !isResumable(stateMachine)) return undefined;
  const { snapshot, metadata, lastIndex } = recovered;
  // Nothing could replace the state. Only 0.8.0 applies commands without a snapshot.
  if (snapshot?.index === 0) return 0 as LogIndex;
  // Release 0.8.0 keeps the note until the term changes, so it counts only where that cannot run.
  const membership = loggedMembership(recovered, lastIndex) ?? snapshot?.membership;
  const isReliable = membership !== undefined && supports(levelOf(membership), 'trustedIndex');
  return (isReliable ? staleIndexIn(metadata) : undefined) ?? appliedIndexOf(stateMachine);
}
