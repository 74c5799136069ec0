/** What a node finishes before it stops. */
import type { RunningNode } from './start-node.ts';

/**
 * A stopping node spends at most this many election timeouts on transferring leadership, and as
 * many on finishing calls.
 */
const STOP_TIMEOUTS = 3;

/**
 * Transfers leadership, and then waits for pending calls and writes.
 *
 * @param hasFailed whether a fatal error has stopped the node meanwhile
 */
export async function drain(node: RunningNode, hasFailed: () => boolean): Promise<void> {
  const { missingMembers, calls, reads, writer } = node.engine;
  missingMembers.leaves();
  await handOver(node, hasFailed);
  const isIdle = (): boolean => calls.pendingCommands + reads.length === 0 && writer.idle;
  await waitFor(node, () => hasFailed() || isIdle());
}

/** Gives the cluster a new leader, so that it does not wait for an election timeout. */
async function handOver(node: RunningNode, hasFailed: () => boolean): Promise<void> {
  const { raft, permit, context } = node.engine;
  const { successor } = raft;
  if (successor !== undefined) {
    context.runtime.post(() => raft.transfer(successor));
    await waitFor(node, () => hasFailed() || raft.role !== 'leader');
  }
  const isAlone = raft.membership.voters.length === 1 && raft.role === 'leader';
  if (!isAlone) context.runtime.post(() => permit.forbid('stop'));
}

/** Resolves when `check` returns true after a loop iteration, or when the stop timeout passes. */
function waitFor({ engine, mainLoop }: RunningNode, check: () => boolean): Promise<void> {
  const { runtime } = engine.context;
  return new Promise((resolve) => {
    const timeoutMs = STOP_TIMEOUTS * runtime.settings.electionTimeoutMs;
    const cancel = runtime.environment.setTimer(timeoutMs, resolve);
    mainLoop.until(() => {
      if (!check()) return false;
      cancel();
      resolve();
      return true;
    });
    runtime.schedule();
  });
}
