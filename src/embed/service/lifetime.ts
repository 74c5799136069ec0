/**
 * A service keeps its process alive after `start`. One that only a call has started does so while
 * it has work, and stops when nothing else is left. So a script, a test or a build ends by itself.
 * A replica always stays, since it holds data.
 */
import { systemClientEnvironment } from '../../client/index.ts';
import type { ClientEnvironment } from '../../client/time/environment.ts';
import { alarms, MAX_TIMER_MS, systemTimers } from '../../system/index.ts';

/** A pending call or watch always has a shorter timer. Renewals of sessions have longer ones. */
const WORK_MS = 2_000;

export const backgroundEnvironment: ClientEnvironment = {
  ...systemClientEnvironment,
  isBackground: true,
  setTimer: (delayMs, callback) => alarms.set(delayMs, callback, delayMs > WORK_MS),
};

/** Returns `ServiceHost.keepAlive`. */
export function keeperOf(stop: () => void): (how: 'always' | 'while-used' | 'no') => void {
  let cancel: (() => void) | undefined;
  const keep = (): void => void (cancel = systemTimers.setTimer(MAX_TIMER_MS, keep));
  return (how) => {
    cancel?.();
    process.off('beforeExit', stop);
    if (how === 'always') keep();
    else if (how === 'while-used') process.on('beforeExit', stop);
  };
}
