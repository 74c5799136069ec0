/** Appends to the leader's own log (section 5.3). */
import type { Core } from './core.ts';
import { logIndex, makeEntry } from './entry.ts';
import { encodeMembership } from './membership-codec.ts';
import { memberOf } from './membership.ts';
import { Progress } from './progress.ts';
import type { LeaderRole } from './roles.ts';
import { isInterim } from './transfer.ts';
import type { EntryType, LogIndex, Membership, NodeId, ProposeResult } from './types.ts';

/** Appends one entry of the leader's term. A leader never overwrites or deletes its entries. */
export function appendOwn(
  core: Core,
  role: LeaderRole,
  type: EntryType,
  data: Uint8Array,
  time: number,
): LogIndex {
  const { log } = core;
  const index = logIndex(log.lastIndex + 1);
  log.append(makeEntry(index, core.term, Math.max(time, log.lastTime), type, data));
  role.replicationDue = true;
  return index;
}

/** Appends as many of the commands as fit within `maxUncommittedBytes`. */
export function propose(core: Core, commands: readonly Uint8Array[], time: number): ProposeResult {
  const { role } = core;
  if (role.type !== 'leader' || role.retiring) return { type: 'refused', reason: 'notLeader' };
  if (role.transfer !== undefined) return { type: 'refused', reason: 'transferring' };
  if (isInterim(core, role)) return { type: 'refused', reason: 'transferring' };
  const firstIndex = logIndex(core.log.lastIndex + 1);
  const limit = core.options.maxUncommittedBytes;
  let count = 0;
  for (const command of commands) {
    const uncommitted = role.uncommittedBytes + command.length;
    // Accept a single command above the limit if nothing else is uncommitted. Otherwise it could
    // never be appended.
    if (uncommitted > limit && role.uncommittedBytes > 0) break;
    role.uncommittedBytes = uncommitted;
    appendOwn(core, role, 'command', command, time);
    count++;
  }
  if (count === 0 && commands.length > 0) return { type: 'refused', reason: 'uncommittedLimit' };
  return { type: 'appended', firstIndex, term: core.term, count };
}

/** Appends a no-op entry with `mark` as its data. Returns false if this node cannot append now. */
export function appendMark(core: Core, mark: Uint8Array, time: number): boolean {
  const { role } = core;
  if (role.type !== 'leader') return false;
  if ((role.retiring || role.transfer) && !core.snapshotUse.holdsLeadership) return false;
  appendOwn(core, role, 'noop', mark, time);
  role.uncommittedBytes += mark.length;
  return true;
}

/** Appends a membership, which takes effect at once. */
export function appendMembership(
  core: Core,
  role: LeaderRole,
  membership: Membership,
  time: number,
): LogIndex {
  const before = core.membership;
  const data = encodeMembership(membership);
  const index = appendOwn(core, role, 'membership', data, time);
  role.uncommittedBytes += data.length;
  core.adoptMembership(index, membership);
  syncProgress(core, role, before);
  return index;
}

export function newProgress(core: Core): Progress {
  const { maxInflightMessages, maxInflightBytes } = core.options;
  const next = logIndex(core.log.lastIndex + 1);
  return new Progress(next, maxInflightMessages, maxInflightBytes, core.tickCount);
}

/** Tracks the progress of new members, and stops tracking removed ones. */
function syncProgress(core: Core, role: LeaderRole, before: Membership): void {
  const { membership } = core;
  for (const id of role.progress.keys()) {
    if (memberOf(membership, id) === undefined) role.progress.delete(id);
  }
  for (const id of Object.keys(membership.members) as NodeId[]) {
    if (id === core.id) continue;
    const known = memberOf(before, id)?.storeId;
    const isSameDisk = known === memberOf(membership, id)!.storeId;
    // Reset the progress of a member whose store id has changed: its new store lacks the entries
    // that the old store acknowledged. Learning a store id for the first time counts as a change.
    if (!isSameDisk || !role.progress.has(id)) role.progress.set(id, newProgress(core));
  }
}
