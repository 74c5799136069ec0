/** The only place where a node uses the real clock, timers and randomness. */
import { randomBytes } from 'node:crypto';
import {
  AsyncScope,
  clearTimeout,
  dateNow,
  liveHeap,
  machineClock,
  checkRealTimers,
  setImmediate,
  setTimeout,
} from '../../system/index.ts';
import type { Environment } from './contract.ts';
import { NodeLogger } from './node-logger.ts';

const ID_BYTES = 16;

/** @param isBackground whether its timers let the process exit */
export function systemEnvironment(
  log: NodeLogger = new NodeLogger(),
  isBackground = false,
): Environment {
  checkRealTimers();
  // The loop must not inherit the async context of the request that wakes it. One scope serves all
  // timers, since each callback runs in a copy of it.
  const scope = new AsyncScope();
  return {
    now: machineClock.now,
    leaptAt: () => machineClock.jumpedAtMs,
    date: dateNow,
    // A plain timer suffices: the main loop reads the clock often enough to notice a host's sleep.
    setTimer: (delayMs, callback) => {
      const timer = scope.runInAsyncScope(() => setTimeout(callback, delayMs));
      if (isBackground) timer.unref();
      return () => clearTimeout(timer);
    },
    // `setImmediate` runs after the event loop's poll phase, so all sockets with data have been
    // read by then.
    defer: (callback) => void scope.runInAsyncScope(() => setImmediate(callback)),
    liveHeap,
    random: () => Math.random(),
    newId: () => randomBytes(ID_BYTES).toString('hex'),
    get logsDebug(): boolean {
      return log.level === 'debug';
    },
    log: log.write,
  };
}
