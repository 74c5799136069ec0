/**
 * A watchdog process that kills a command before its lock can expire, even if `holdfast` itself was
 * killed or is stalled. It reads from stdin which processes to kill, and until when the lock is
 * held.
 */
import { createInterface } from 'node:readline';
import { elapsedMs } from '../../system/index.ts';
import type { GuardOrder } from './guarded-command.ts';
import { GUARD_READY, signalAll } from './locked-processes.ts';

const CHECK_INTERVAL_MS = 50;

let order: GuardOrder | undefined;

/**
 * How long to keep searching for a command whose pid is unknown. The search is for a marker in the
 * environment (`HOLDFAST_LOCK_MARKS`), which a starting process shows only after a short delay.
 */
const STARTING_MS = 1_000;

function endCommand(): void {
  if (order === undefined) process.exit();
  const { target } = order;
  signalAll(target, 'SIGKILL');
  if (target.pid !== undefined) process.exit();
  setInterval(() => signalAll(target, 'SIGKILL'), CHECK_INTERVAL_MS);
  setTimeout(() => process.exit(), STARTING_MS);
}

// The guard must survive the signals that end the command and `holdfast`. It exits when its stdin
// closes.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'])
  process.on(signal, () => undefined);
createInterface({ input: process.stdin })
  .on('line', (line) => (order = JSON.parse(line)))
  .on('close', endCommand);
setInterval(() => {
  // `elapsedMs` includes time in system suspend, during which the lock can expire.
  if (order !== undefined && elapsedMs(order.renewedAt) > order.heldForMs) endCommand();
}, CHECK_INTERVAL_MS);
// `holdfast` closes the pipe after this line, and a preloaded module may write later.
process.stdout.on('error', () => undefined).write(GUARD_READY);
