/** Lets a stopping node use its remaining time for a snapshot. */
import { longestSnapshotMs } from '../../base/index.ts';
import type { Raft } from '../../raft/index.ts';
import { MAX_TIMER_MS } from '../../system/index.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { SnapshotSaver } from './snapshot-saver.ts';

/**
 * See `RaftNode.saveForRestart`. If saving fails or is too slow, the next start replays the log.
 */
export function saveShutdownSnapshot(
  runtime: Runtime,
  raft: Raft,
  saver: SnapshotSaver,
  leftMs: number,
  signal: AbortSignal | undefined,
): Promise<void> | undefined {
  const { environment, id, settings } = runtime;
  const withinMs = Math.min(longestSnapshotMs(settings.stopTimeoutMs), leftMs, MAX_TIMER_MS);
  const verdict = saver.verdictAtStop(withinMs);
  if (verdict === 'needless' || signal?.aborted === true) return undefined;
  const remedy = 'Its next start replays the log; a higher stopTimeoutMs gives it more time';
  if (verdict === 'too-slow') {
    environment.log('info', `${id} has no time to save its state before it stops. ${remedy}`);
    return undefined;
  }
  environment.log('info', `${id} saves its state before it stops, to start quickly afterwards`);
  runtime.post(() => transferLeadership(raft));
  return new Promise((resolve) => {
    const cancel = environment.setTimer(withinMs, () => {
      environment.log('info', `${id} stops before its state is saved. ${remedy}`);
      over();
    });
    const over = (): void => {
      cancel();
      signal?.removeEventListener('abort', over);
      resolve();
    };
    signal?.addEventListener('abort', over);
    saver.saveAtStop().then(over, over);
  });
}

/**
 * Transfers leadership before saving, since a leader killed meanwhile would leave the cluster
 * leaderless for an election timeout. The node may still be elected again, so the cluster keeps a
 * leader if all nodes stop.
 */
function transferLeadership(raft: Raft): void {
  const { successor } = raft;
  if (successor !== undefined && !raft.isFollowerBehind(successor)) raft.transfer(successor);
}
