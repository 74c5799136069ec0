/** Treats a partly received message as a sign that its sender is alive. */
import type { Core } from './core.ts';
import type { NodeId } from './types.ts';
import { waitForCommit } from './yielding.ts';

/**
 * After this many election timeouts without a complete message, partial messages are ignored: a
 * peer whose messages never complete counts as dead.
 */
const MAX_PARTIAL_TIMEOUTS = 10;

/**
 * Records that part of a message from this peer has arrived. A follower postpones its campaign, and
 * a leader postpones stepping down. This is safe: votes, leases and reads depend on complete
 * messages only, so other nodes can still elect a leader at any time.
 */
export function notePartialMessage(core: Core, from: NodeId): void {
  const { role, tickCount, options } = core;
  const longestTicks = MAX_PARTIAL_TIMEOUTS * options.electionTicks;
  if (role.type === 'leader') {
    const progress = role.progress.get(from);
    if (progress === undefined || tickCount - progress.lastReplyTick >= longestTicks) return;
    progress.lastPartTick = tickCount;
  } else if (core.leader === from && core.sinceLeader < longestTicks) {
    core.electionElapsed = 0;
    waitForCommit(core);
  }
}
