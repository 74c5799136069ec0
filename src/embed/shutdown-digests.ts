import type { RunningServer } from '../server/index.ts';

const TIMEOUT_MS = 500;

/**
 * On a stopping leader, appends the digests (result checksums) of its state machines' last commands
 * to the log. The next start can then detect code that replays them with different results. Without
 * a quorum, the leader stops without recording them.
 */
export function recordDigests({ node, registry }: RunningServer): Promise<unknown> | undefined {
  const command = registry.view.isWhole ? registry.leaderSide.machines.digests() : undefined;
  if (command === undefined || node.status().role !== 'leader') return undefined;
  return new Promise((resolve) => node.propose(command, resolve, { timeoutMs: TIMEOUT_MS }));
}
