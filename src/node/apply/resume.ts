/** Decides whether a start continues from the state that a machine has kept on its disk. */
import { HoldfastError, MIB } from '../../base/index.ts';
import type { LogStore, RecoveredLog } from '../../log-store/index.ts';
import { decodeMembership, memberOf, type LogIndex, type Membership } from '../../raft/index.ts';
import type { NodeOptions } from '../runtime/contract.ts';
import type { StateMachine } from '../runtime/state-machine.ts';

/** Whether the machine saves its applied index with its state: see `StateMachine.appliedIndex`. */
export function isResumable(machine: StateMachine): boolean {
  return typeof machine.appliedIndex === 'function';
}

/** Returns the index that the machine reports, or 0 if it reports none. */
export function appliedIndexOf(machine: StateMachine): LogIndex {
  const index: unknown = isResumable(machine) ? machine.appliedIndex!() : 0;
  if (Number.isSafeInteger(index) && (index as number) >= 0) return index as LogIndex;
  const text =
    `\`appliedIndex\` of the state machine returned ${String(index)} (${typeof index}): return ` +
    'the last `context.index` it has saved, synchronously and as a number, or 0 if it is empty';
  throw new HoldfastError('invalid-argument', text);
}

/** The error for a machine whose state the log does not explain, and no snapshot can replace. */
export function foreignState(index: number): HoldfastError {
  const text =
    `the state machine has applied log index ${index}, but this node's store has neither that ` +
    'history nor a snapshot. Start the node on the store that belongs to this database, or ' +
    'restore a backup. To begin without its data, delete the database';
  return new HoldfastError('configuration-mismatch', text);
}

/**
 * Returns the log index through which the machine's state is current, or undefined if the node has
 * to restore a snapshot and replay its log.
 *
 * @param staleIndex see `findStaleIndex`
 * @throws HoldfastError `configuration-mismatch` if a new cluster would begin on an earlier state
 */
export async function findResumeIndex(
  { id, store, stateMachine, skipEntries = [] }: NodeOptions,
  recovered: RecoveredLog,
  staleIndex: LogIndex | undefined,
): Promise<LogIndex | undefined> {
  const { snapshot, storeId, firstIndex, lastIndex } = recovered;
  const index = appliedIndexOf(stateMachine);
  if (index === 0 || index === staleIndex || snapshot === undefined) return undefined;
  // A state from before this store's admission belongs to a lost store. A restore may have begun
  // to replace it.
  const membership = loggedMembership(recovered, index) ?? snapshot.membership;
  if (memberOf(membership, id)?.storeId !== storeId) return undefined;
  if (snapshot.index === 0) {
    if (index > lastIndex) throw foreignState(index);
    return index;
  }
  // The state may include an entry that is to be skipped.
  if (index > lastIndex || skipEntries.length > 0) return undefined;
  if (index >= snapshot.index) return index;
  const isCurrent = index + 1 >= firstIndex && !(await hasCommand(store, index, snapshot.index));
  return isCurrent ? snapshot.index : undefined;
}

/** Returns the last membership that the log has through this index. */
export function loggedMembership(recovered: RecoveredLog, at: LogIndex): Membership | undefined {
  const entry = recovered.membershipEntries.findLast(({ index }) => index <= at);
  return entry && decodeMembership(entry.data);
}

/** A machine sees only commands, so its index lags behind a snapshot at another kind of entry. */
async function hasCommand(store: LogStore, after: LogIndex, through: LogIndex): Promise<boolean> {
  for (let read = after; read < through;) {
    const entries = await store.slice((read + 1) as LogIndex, through, MIB);
    if (entries.some(({ type }) => type === 'command')) return true;
    read = entries.at(-1)!.index;
  }
  return false;
}
