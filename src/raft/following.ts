/** The follower's side of replication (section 5.3). */
import { invariant } from '../base/index.ts';
import { followCommit } from './commit.ts';
import type { Core } from './core.ts';
import { NO_INDEX, NO_TERM, logIndex } from './entry.ts';
import { decodeMembership } from './membership-codec.ts';
import type { AppendRequest, AppendResponse, Entry, HeartbeatRequest, LogIndex } from './types.ts';
import { noteCommit } from './yielding.ts';

/** Handles AppendEntries from the leader of the current term. */
export function handleAppend(core: Core, message: AppendRequest): void {
  const { role } = core;
  invariant(role.type === 'follower', 'only a follower takes entries', role.type);
  core.heardFromLeader();
  // Ignore the append: a snapshot is about to replace the log. The leader resends the missing
  // entries afterwards.
  if (core.lastChunk !== undefined) return;
  const { prevIndex, prevTerm, entries } = message;
  noteCommit(core, message.commit);
  // Committed entries match the leader's log, even if this node has compacted them.
  const verified = prevIndex < core.commitIndex || core.log.matches(prevIndex, prevTerm);
  if (!verified) {
    rejectAppend(core, message);
    return;
  }
  invariant(isConsecutive(prevIndex, entries), 'append entries follow one another', prevIndex);
  mergeEntries(core, entries);
  // Only the entries up to the end of this append are known to match; later ones may differ.
  const matchIndex = logIndex(prevIndex + entries.length);
  const commit = logIndex(Math.min(message.commit, matchIndex));
  const onlyCommits = entries.length === 0 && commit > core.commitIndex;
  followCommit(core, commit);
  // Do not acknowledge the same index again for an append that only advances the commit index. If
  // the first acknowledgement was lost, the leader sends another append, which either has entries
  // or repeats the commit index, and so gets a response.
  if (onlyCommits && role.acknowledged === matchIndex) return;
  role.acknowledged = matchIndex;
  respondToAppend(core, message, { type: 'accepted', matchIndex });
}

function isConsecutive(prevIndex: LogIndex, entries: readonly Entry[]): boolean {
  return (
    entries.length === 0 ||
    (entries[0]!.index === prevIndex + 1 &&
      entries[entries.length - 1]!.index === prevIndex + entries.length)
  );
}

/**
 * Appends new entries. Only a conflicting entry truncates the log: a stale, short append removes
 * nothing.
 */
function mergeEntries(core: Core, entries: readonly Entry[]): void {
  const { log } = core;
  let at = 0;
  while (at < entries.length && isHeld(core, entries[at]!)) at++;
  if (at === entries.length) return;
  const first = entries[at]!.index;
  if (first <= log.lastIndex) {
    invariant(first > core.commitIndex, 'a committed entry conflicts', {
      index: first,
      commitIndex: core.commitIndex,
    });
    log.truncateFrom(first);
    if (core.memberships.truncateFrom(first)) core.announceMembership();
  }
  for (; at < entries.length; at++) {
    const entry = entries[at]!;
    log.append(entry);
    if (entry.type === 'membership') {
      core.adoptMembership(entry.index, decodeMembership(entry.data));
    }
  }
}

function isHeld(core: Core, entry: Entry): boolean {
  return entry.index <= core.commitIndex || core.log.matches(entry.index, entry.term);
}

/**
 * Rejects an append with a hint at where the logs may still match, so that the leader skips whole
 * terms instead of single entries. For example, the logs have these terms:
 *
 *     index       1 2 3 4 5 6 7
 *     leader      1 1 1 4 4 5 5   sends an append that follows index 7, of term 5
 *     this node   1 1 1 2 2 3 3   rejects it with the hint: index 7, term 3
 *
 * The leader has no entry of term 2 or 3. Its last entry of an earlier term is at index 3, and
 * there the logs match: the second append succeeds.
 *
 * This node skips terms too: if all of its entries from index 4 on were of term 6, the hint would
 * be index 3, since none of them can be in a log that has term 5 at index 7.
 */
function rejectAppend(core: Core, message: AppendRequest): void {
  const { log } = core;
  const candidate = logIndex(Math.min(message.prevIndex, log.lastIndex));
  const hintIndex = log.lastAtMost(candidate, message.prevTerm);
  const hintTerm = log.termAt(hintIndex) ?? NO_TERM;
  respondToAppend(core, message, { type: 'rejected', hintIndex, hintTerm });
}

function respondToAppend(
  core: Core,
  message: AppendRequest,
  result: AppendResponse['result'],
): void {
  const { from: to, round, prevIndex } = message;
  const applied = core.machineIndex;
  // Sent once everything written so far is durable, so that an acknowledged entry cannot be lost.
  core.out.sendAfterPersist.push({
    type: 'appendResponse',
    from: core.id,
    to,
    term: core.term,
    round,
    prevIndex,
    result,
    ...(applied !== undefined && { applied }),
    ...(!core.isObserved && { unobserved: true }),
  });
}

/** Rejects an append from a deposed leader, which learns the current term from the response. */
export function rejectStaleAppend(core: Core, message: AppendRequest): void {
  respondToAppend(core, message, { type: 'rejected', hintIndex: NO_INDEX, hintTerm: NO_TERM });
}

/**
 * Handles a heartbeat from the leader of the current term. Its `commit` is at most this node's
 * match index.
 */
export function handleHeartbeat(core: Core, message: HeartbeatRequest): void {
  core.heardFromLeader();
  // Adopt the commit index only if the entry there has the leader's term, which proves that the
  // logs match up to it (section 5.3). The leader's match index proves nothing: this node may have
  // lost its disk since it acknowledged those entries.
  if (core.log.matches(message.commit, message.term)) followCommit(core, message.commit);
  respondToHeartbeat(core, message);
}

/**
 * Sends a heartbeat response. A deposed leader gets one too, and learns the current term from it.
 */
export function respondToHeartbeat(core: Core, message: HeartbeatRequest): void {
  const { from: to, round } = message;
  const applied = core.machineIndex;
  core.out.sendNow.push({
    type: 'heartbeatResponse',
    from: core.id,
    to,
    term: core.term,
    round,
    ...(applied !== undefined && { applied }),
  });
}
