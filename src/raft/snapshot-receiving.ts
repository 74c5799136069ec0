/** Receiving a snapshot, which replaces the log up to its index (section 7). */
import { invariant } from '../base/index.ts';
import type { Core } from './core.ts';
import { becomeFollower } from './transitions.ts';
import type { LogIndex, NodeId, SnapshotChunkRequest, SnapshotMeta } from './types.ts';
import { waitForCommit } from './yielding.ts';

/**
 * Handles a snapshot chunk from the current leader by passing it to the node, which writes it to
 * the store and then calls `Raft.snapshotChunkStaged`.
 */
export function handleSnapshotChunk(core: Core, message: SnapshotChunkRequest): void {
  core.heardFromLeader();
  waitForCommit(core);
  if (message.snapshot.index <= core.commitIndex) {
    respondToChunk(core, message.from, message.snapshot.index, 0, true);
    return;
  }
  if (!message.last) {
    core.out.snapshotChunks.push(message);
    return;
  }
  core.lastChunk ??= { message, handedOut: false };
  handOutLastChunk(core);
}

/**
 * Outputs a snapshot's last chunk once no log write is pending. Storing that chunk makes the
 * snapshot the store's current one, and may drop the stored log. So no entries are written in the
 * meantime: they could follow a log that no longer exists.
 */
export function handOutLastChunk(core: Core): void {
  const { lastChunk } = core;
  if (lastChunk === undefined || lastChunk.handedOut) return;
  if (core.role.type === 'leader') {
    core.lastChunk = undefined;
  } else if (core.log.idle) {
    lastChunk.handedOut = true;
    core.out.snapshotChunks.push(lastChunk.message);
  }
}

/** Rejects a chunk from a deposed leader, which learns the current term from the response. */
export function rejectSnapshotChunk(core: Core, message: SnapshotChunkRequest): void {
  respondToChunk(core, message.from, message.snapshot.index, 0, false);
}

function respondToChunk(
  core: Core,
  to: NodeId,
  snapshotIndex: LogIndex,
  nextOffset: number,
  installed: boolean,
): void {
  // `installed` acknowledges the log up to the snapshot, so the response waits for pending writes.
  core.out.sendAfterPersist.push({
    type: 'snapshotChunkResponse',
    from: core.id,
    to,
    term: core.term,
    snapshotIndex,
    nextOffset,
    installed,
  });
}

export function handleChunkStaged(
  core: Core,
  chunk: SnapshotChunkRequest,
  result: { readonly nextOffset: number; readonly complete: boolean },
): void {
  const { index } = chunk.snapshot;
  if (chunk.last) core.lastChunk = undefined;
  if (result.complete && index > core.commitIndex) install(core, chunk.snapshot);
  respondToChunk(core, chunk.from, index, result.nextOffset, index <= core.commitIndex);
}

/** Installs a durable snapshot whose index is beyond this node's commit index. */
function install(core: Core, snapshot: SnapshotMeta): void {
  const { log, memberships, role } = core;
  const keepsSuffix = log.matches(snapshot.index, snapshot.term);
  if (role.type === 'leader') {
    // Nothing to install: this node was elected after an earlier leader sent the snapshot, so its
    // log already holds the snapshot's last entry.
    invariant(keepsSuffix, 'a leader holds everything committed', snapshot.index);
    return;
  }
  if (role.type !== 'follower') becomeFollower(core, core.term, undefined);
  log.install(snapshot);
  memberships.install(snapshot, keepsSuffix);
  core.announceMembership();
  core.snapshot = snapshot;
  core.commitIndex = snapshot.index;
  core.appliedIndex = snapshot.index;
  core.fetchedToApply = undefined;
  core.applyFetch = undefined;
  core.out.restore = snapshot;
}

/** Records a snapshot that this node has taken and saved, unless a newer one is known. */
export function handleSnapshotSaved(core: Core, snapshot: SnapshotMeta): void {
  invariant(snapshot.index <= core.appliedIndex, 'a snapshot shows what was applied', {
    index: snapshot.index,
    appliedIndex: core.appliedIndex,
  });
  if (core.snapshot !== undefined && snapshot.index <= core.snapshot.index) return;
  core.snapshot = snapshot;
}

/** Compacts the log through `index`, but never beyond the newest durable snapshot. */
export function compact(core: Core, index: LogIndex): void {
  const limit = core.snapshot?.index ?? 0;
  const through = index < limit ? index : (limit as LogIndex);
  core.log.compact(through);
  core.memberships.compactThrough(through);
}
