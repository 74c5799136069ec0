/** The clock of a program's own service, which `testService` may replace before the start. */
import { dateOf } from '../../client/time/environment.ts';
import type { ServiceHost } from './service.ts';

type Clock = Pick<ServiceHost, 'environment' | 'timers'>;

/** Returns a clock that is `first` until `follow` is called. */
export function movableClock(first: Clock): Clock & Required<Pick<ServiceHost, 'follow'>> {
  let { environment, timers } = first;
  return {
    follow: (host) => void ({ environment, timers } = host),
    environment: {
      ...environment,
      now: () => environment.now(),
      date: () => dateOf(environment),
      setTimer: (delayMs, callback) => environment.setTimer(delayMs, callback),
      onWake: (listener) => environment.onWake!(listener),
      stallSince: (sinceMs) => environment.stallSince!(sinceMs),
      iterationMs: () => environment.iterationMs!(),
      random: () => environment.random(),
      warn: (text, fields) => environment.warn?.(text, fields),
    },
    timers: {
      setTimer: (delayMs, callback) => timers.setTimer(delayMs, callback),
      setDeadline: (delayMs, callback) => timers.setDeadline(delayMs, callback),
      defer: (callback) => timers.defer(callback),
    },
  };
}
