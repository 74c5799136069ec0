/** The only place where a node uses the real clock, timers and randomness. */
import { randomBytes } from 'node:crypto';
import {
  bindContext,
  clearTimeout,
  dateNow,
  machineClock,
  checkRealTimers,
  setImmediate,
  setTimeout,
} from '../../system/index.ts';
import type { Environment } from './contract.ts';
import { NodeLogger } from './node-logger.ts';

const ID_BYTES = 16;

export function systemEnvironment(log: NodeLogger = new NodeLogger()): Environment {
  checkRealTimers();
  return {
    now: machineClock.now,
    leaptAt: () => machineClock.jumpedAtMs,
    date: dateNow,
    // A plain timer suffices: the main loop reads the clock often enough to notice a host's sleep.
    // Timers are bound, since the loop must not inherit the context of the request that wakes it.
    setTimer: bindContext((delayMs, callback) => {
      const timer = setTimeout(callback, delayMs);
      return () => clearTimeout(timer);
    }),
    // `setImmediate` runs after the event loop's poll phase, so all sockets with data have been
    // read by then.
    defer: bindContext((callback) => void setImmediate(callback)),
    random: () => Math.random(),
    newId: () => randomBytes(ID_BYTES).toString('hex'),
    get logsDebug(): boolean {
      return log.level === 'debug';
    },
    log: log.write,
  };
}
