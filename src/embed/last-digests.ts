import type { RunningServer } from '../server/index.ts';

const TIMEOUT_MS = 500;

/**
 * On a leader that stops, appends the digests of its machines' last commands, so that the next
 * start detects if different code replays them. Without a quorum the leader stops without them.
 */
export function recordDigests({ node, registry }: RunningServer): Promise<unknown> | undefined {
  const command = registry.isWhole ? registry.leaderSide.machines.digests() : undefined;
  if (command === undefined || node.status().role !== 'leader') return undefined;
  return new Promise((resolve) => node.propose(command, resolve, { timeoutMs: TIMEOUT_MS }));
}
