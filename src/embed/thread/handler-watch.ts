/** Transfers leadership when the thread that does the leader's work stops responding. */
import type { NodeControls } from '../backends/backend.ts';
import type { ThreadClock } from './environment.ts';

const CHECK_INTERVAL_MS = 500;
/**
 * Leadership is transferred once a ping has been pending this long. A shorter stall only delays
 * effects, which costs less than a change of leader.
 */
const SILENT_MS = 5_000;
/**
 * The minimum interval between transfers. Identical replicas often stall together, and leadership
 * must not flap between them.
 */
const AGAIN_MS = 10_000;

/**
 * Pings the program's thread until the returned function is called.
 * @param work names what the program does as the leader, if anything
 */
export function watchHandlers(
  clock: ThreadClock,
  node: NodeControls,
  ping: () => Promise<unknown>,
  work: () => string | undefined,
): () => void {
  /** When the pending ping was sent. */
  let pingedAtMs: number | undefined;
  let transferredAtMs = -Infinity;
  const responded = (): void => (pingedAtMs = undefined);
  const check = (): void => {
    cancel = clock.timers.setTimer(CHECK_INTERVAL_MS, check);
    const nowMs = clock.sharedNow();
    if (pingedAtMs === undefined) {
      pingedAtMs = nowMs;
      ping().then(responded, responded);
      return;
    }
    if (nowMs - pingedAtMs < SILENT_MS || nowMs - transferredAtMs < AGAIN_MS) return;
    const { role, membership } = node.status();
    const blocked = work();
    if (blocked === undefined || role !== 'leader' || membership?.voters.length === 1) return;
    transferredAtMs = nowMs;
    const what = `the event loop of the program has been blocked for ${SILENT_MS} ms`;
    const next = 'transferring leadership. Split long synchronous work, or move it to a worker';
    node.log.write('warn', `${what}, so it cannot run ${blocked}: ${next}`);
    // A failed transfer is retried after `AGAIN_MS`.
    node.transfer(undefined, {}).catch(() => undefined);
  };
  let cancel = clock.timers.setTimer(CHECK_INTERVAL_MS, check);
  return () => cancel();
}
