/** Receiving a snapshot, which replaces the log up to its index (section 7). */
import { invariant } from '../base/index.ts';
import type { Core } from './core.ts';
import { becomeFollower } from './transitions.ts';
import type { LogIndex, NodeId, SnapshotChunkRequest, SnapshotMeta } from './types.ts';
import { waitForCommit } from './yielding.ts';

/** Handles a chunk from the current leader. The node stages it, then calls `handleChunkStaged`. */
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
 * Outputs the last chunk once the log is idle. That chunk makes the snapshot the store's current
 * one. Until then no entries are written, because they would follow a log that the store may have
 * dropped already.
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

/** Sends the current term to a deposed leader. */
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
    // An earlier leader sent the snapshot. This node was elected since, so it has its last entry.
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

/** Called when this node's own snapshot has become durable. */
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
