import type { CallTiming } from './call-timing.ts';
import type { Environment } from './contract.ts';

/** Returns the same environment, except that `clock` records each reading of `now`. */
export function timedEnvironment(environment: Environment, clock: CallTiming): Environment {
  return {
    now: () => clock.read(environment.now()),
    ...(environment.leaptAt === undefined
      ? {}
      : { leaptAt: () => environment.leaptAt?.() ?? -Infinity }),
    ...(environment.date === undefined ? {} : { date: () => environment.date?.() ?? 0 }),
    setTimer: (delayMs, callback) => environment.setTimer(delayMs, callback),
    defer: (callback) => environment.defer(callback),
    ...(environment.endsTurn === undefined
      ? {}
      : { endsTurn: () => environment.endsTurn?.() === true }),
    liveHeap: () => environment.liveHeap?.(),
    random: () => environment.random(),
    newId: () => environment.newId(),
    get logsDebug(): boolean {
      return environment.logsDebug === true;
    },
    log: (...line) => environment.log(...line),
  };
}
