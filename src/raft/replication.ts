/** The leader's side of replication: sends appends and heartbeats, and handles the responses. */
import { ApplyDelay } from './apply-delay.ts';
import { matchAdvanced } from './commit.ts';
import type { Core } from './core.ts';
import { batchOf, logIndex, NO_INDEX, type EntryBatch } from './entry.ts';
import type { Progress } from './progress.ts';
import {
  preferredFollowers,
  beginReadRound,
  completeRead,
  noteReply,
  takeConfirmedReads,
} from './reads.ts';
import type { LeaderRole } from './roles.ts';
import { requestSnapshotChunk, startSnapshot } from './snapshot-sending.ts';
import { giveUpLeadership, mayRetire } from './leading.ts';
import { continueTransfer } from './transfer.ts';
import type {
  AppendResponse,
  Entry,
  FetchRequest,
  HeartbeatResponse,
  LogIndex,
  NodeId,
  Term,
} from './types.ts';

const EMPTY_BATCH: EntryBatch = { entries: [], bytes: 0 };

/** Caches the last batch read from the log, for followers with the same next index. */
interface SharedBatch {
  from: LogIndex;
  batch: EntryBatch;
}

/**
 * Sends everything that became due since the last call: at most one heartbeat round, the pending
 * entries of each follower, and the read indexes that need no round.
 */
export function flushLeader(core: Core, role: LeaderRole): void {
  const confirmed = takeConfirmedReads(core, role);
  beginReadRound(core, role);
  if (role.announceRoundTo !== 'nobody') {
    const first = role.announceRoundTo === 'majority' ? preferredFollowers(core, role) : undefined;
    role.announceRoundTo = 'nobody';
    if (first === undefined) role.responseOrder.sentToAll(role.rounds.round);
    for (const [id, progress] of role.progress) {
      const mayWait = first !== undefined && !first.includes(id);
      sendHeartbeat(core, role, id, progress, mayWait);
    }
  }
  if (role.replicationDue) {
    role.replicationDue = false;
    const shared: SharedBatch = { from: NO_INDEX, batch: EMPTY_BATCH };
    for (const [id, progress] of role.progress) replicate(core, role, id, progress, shared);
  }
  // A read waits for the append with its commit index, which could be held back if it came last.
  for (const read of confirmed) completeRead(core, read, core.commitIndex);
  continueTransfer(core, role);
  // This leader's removal is committed, and the followers have now been sent the commit index.
  if (role.retiring && mayRetire(core, role)) giveUpLeadership(core, role);
}

function sendHeartbeat(
  core: Core,
  role: LeaderRole,
  to: NodeId,
  progress: Progress,
  mayWait: boolean,
): void {
  const commit = logIndex(Math.min(progress.match, core.commitIndex));
  core.out.sendNow.push({
    type: 'heartbeatRequest',
    from: core.id,
    to,
    term: core.term,
    round: role.rounds.round,
    commit,
    ...(mayWait && { mayWait }),
  });
}

function replicate(
  core: Core,
  role: LeaderRole,
  to: NodeId,
  progress: Progress,
  shared: SharedBatch,
): void {
  if (progress.state.type === 'snapshot') {
    requestSnapshotChunk(core, to, progress);
    return;
  }
  while (progress.maySendEntries && progress.next <= core.log.lastIndex) {
    if (!sendBatch(core, role, to, progress, shared)) return;
  }
  if (!progress.mayAppend) return;
  // No entries to send. A probe still has to find where the logs match, and a follower needs the
  // commit index.
  if (progress.state.type === 'probe') sendEmpty(core, role, to, progress);
  else if (progress.sentCommit < core.commitIndex) {
    sendEmpty(core, role, to, progress, progress.isUnobserved && !role.retiring);
  }
}

/**
 * Sends a follower its next batch of entries. Returns false if it has started a fetch from the
 * store or a snapshot transfer instead.
 */
function sendBatch(
  core: Core,
  role: LeaderRole,
  to: NodeId,
  progress: Progress,
  shared: SharedBatch,
): boolean {
  const { log, options } = core;
  const from = progress.next;
  if (!canSendFrom(core, from)) {
    startSnapshot(core, to, progress);
    return false;
  }
  if (from < log.memoryFirst) {
    fetchFor(core, to, progress);
    return false;
  }
  if (shared.from !== from) {
    shared.from = from;
    shared.batch = log.slice(from, log.lastIndex, options.maxAppendBytes);
  }
  sendAppend(core, role, to, progress, shared.batch);
  return true;
}

/**
 * Whether entries can be sent from `next` on. A follower at index 1 gets the snapshot instead, if
 * that is beyond index 0: the follower may have missed the bootstrap, and no log entry contains the
 * initial membership.
 */
function canSendFrom(core: Core, next: LogIndex): boolean {
  const { snapshot, snapshotUse } = core;
  // Before the first commit no snapshot can be saved, and the leader needs its followers for that.
  const isPreferred = snapshotUse.sendsSnapshotFirst && core.commitIndex > 0;
  const isSent = snapshot !== undefined && (snapshot.index > 0 || isPreferred);
  return !(next === 1 && isSent) && core.log.canSendFrom(next);
}

function fetchFor(core: Core, id: NodeId, progress: Progress): void {
  if (progress.fetch !== undefined) return;
  progress.fetch = {
    purpose: { type: 'follower', id },
    from: progress.next,
    through: logIndex(core.log.memoryFirst - 1),
    maxBytes: core.options.maxAppendBytes,
  };
  core.out.fetch.push(progress.fetch);
}

/** Sends a follower the entries fetched for it. `entries` is undefined if they are compacted. */
export function handleFollowerFetch(
  core: Core,
  role: LeaderRole,
  id: NodeId,
  request: FetchRequest,
  entries: readonly Entry[] | undefined,
): void {
  const progress = role.progress.get(id);
  // Ignore a fetch that this node requested in an earlier term as leader.
  if (progress?.fetch === undefined || progress.fetch.from !== request.from) return;
  progress.fetch = undefined;
  role.replicationDue = true;
  if (progress.next !== request.from || !progress.mayAppend) return;
  if (entries === undefined || !canSendFrom(core, request.from)) {
    startSnapshot(core, id, progress);
    return;
  }
  const isCurrent = entries.every(
    (entry, i) => entry.index === request.from + i && core.log.matches(entry.index, entry.term),
  );
  if (isCurrent && entries.length > 0)
    sendAppend(core, role, id, progress, extendFromMemory(core, entries));
}

/**
 * Extends fetched entries with the following ones from memory, up to `maxAppendBytes`. A probing
 * leader sends one append per round trip, so each append should be full.
 */
function extendFromMemory(core: Core, fetched: readonly Entry[]): EntryBatch {
  const { log, options } = core;
  const batch = batchOf(fetched);
  const next = logIndex(fetched[fetched.length - 1]!.index + 1);
  if (next < log.memoryFirst || next > log.lastIndex) return batch;
  const bytesLeft = options.maxAppendBytes - batch.bytes;
  const first = log.entryInMemory(next)!;
  if (first.data.length > bytesLeft) return batch;
  const more = log.slice(next, log.lastIndex, bytesLeft);
  return { entries: [...fetched, ...more.entries], bytes: batch.bytes + more.bytes };
}

function sendEmpty(
  core: Core,
  role: LeaderRole,
  to: NodeId,
  progress: Progress,
  mayWait = false,
): void {
  if (core.log.termAt(logIndex(progress.next - 1)) === undefined) startSnapshot(core, to, progress);
  else sendAppend(core, role, to, progress, EMPTY_BATCH, mayWait);
}

function sendAppend(
  core: Core,
  role: LeaderRole,
  to: NodeId,
  progress: Progress,
  batch: EntryBatch,
  mayWait = false,
): void {
  const prevIndex = logIndex(progress.next - 1);
  core.out.sendNow.push({
    type: 'appendRequest',
    from: core.id,
    to,
    term: core.term,
    round: role.rounds.round,
    prevIndex,
    prevTerm: core.log.termAt(prevIndex) as Term,
    commit: core.commitIndex,
    entries: batch.entries,
    ...(mayWait && { mayWait }),
  });
  progress.sentCommit = core.commitIndex;
  progress.appendSent(logIndex(prevIndex + batch.entries.length), batch.bytes, core.tickCount);
}

export function handleAppendResponse(core: Core, role: LeaderRole, message: AppendResponse): void {
  const progress = role.progress.get(message.from);
  if (progress === undefined) return;
  noteReply(core, role, progress, message.round);
  progress.applyDelay.note(message.applied, core.commitIndex, core.tickCount);
  const { result, unobserved = false } = message;
  // A watch or a call on the follower has started to wait for commits. The last commit index sent
  // to it may still be deferred (`mayWait`), so send it again without delay.
  if (progress.isUnobserved && !unobserved) progress.sentCommit = NO_INDEX;
  progress.isUnobserved = unobserved;
  switch (result.type) {
    case 'accepted':
      if (result.matchIndex > core.log.lastIndex) return;
      if (progress.accepted(result.matchIndex, core.tickCount)) matchAdvanced(core, role);
      role.replicationDue = true;
      return;
    case 'rejected': {
      const agreed = core.log.lastAtMost(result.hintIndex, result.hintTerm);
      if (progress.rejected(message.prevIndex, agreed)) role.replicationDue = true;
      return;
    }
  }
}

export function handleHeartbeatResponse(
  core: Core,
  role: LeaderRole,
  message: HeartbeatResponse,
): void {
  const progress = role.progress.get(message.from);
  if (progress === undefined) return;
  role.responseOrder.onResponse(message.from, message.round);
  noteReply(core, role, progress, message.round);
  progress.applyDelay.note(message.applied, core.commitIndex, core.tickCount);
  const { state } = progress;
  switch (state.type) {
    case 'probe':
      // The follower is alive, but the probe or its response may be lost: allow another probe.
      state.waiting = false;
      role.replicationDue = true;
      return;
    case 'replicate':
      probeIfStalled(core, role, message.from, progress);
      if (progress.match < core.log.lastIndex) role.replicationDue = true;
      return;
    case 'snapshot':
      if (state.step === 'idle') role.replicationDue = true;
      return;
  }
}

/**
 * Sends an empty append when acknowledgements are overdue. The follower's response shows whether
 * the appends in flight arrived or were lost.
 */
function probeIfStalled(core: Core, role: LeaderRole, to: NodeId, progress: Progress): void {
  if (!progress.stalled(core.tickCount, core.options.heartbeatTicks)) return;
  progress.lastAdvanceTick = core.tickCount;
  sendEmpty(core, role, to, progress);
}

/**
 * Handles a lost connection to a follower: treats the messages in flight as lost. The leader
 * resumes from the match index once the follower responds again.
 */
export function handleUnreachable(core: Core, role: LeaderRole, id: NodeId): void {
  const progress = role.progress.get(id);
  if (progress === undefined) return;
  // Assume that the follower lags: it may have restarted, and would then be replaying its log.
  progress.applyDelay = new ApplyDelay();
  const { state } = progress;
  switch (state.type) {
    case 'probe':
      state.waiting = true;
      state.filled = false;
      return;
    case 'replicate':
      progress.becomeProbe(logIndex(progress.match + 1));
      if (progress.state.type === 'probe') progress.state.waiting = true;
      return;
    case 'snapshot':
      if (state.step !== 'waiting') return;
      state.step = 'resting';
      state.stepTick = core.tickCount;
      return;
  }
}
