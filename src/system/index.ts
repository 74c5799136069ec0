/** The clock and the timers of this machine, for every room that needs them. */
export { addAbortListener, removeAbortListener } from './abort.ts';
export { Alarms, alarms } from './alarms.ts';
export { type ClockSources, MachineClock, machineClock } from './machine-clock.ts';
export { elapsedMs, machineMoment, type MachineMoment } from './machine-moment.ts';
export { processMemory, usedHeapBytes, type ProcessMemory } from './process-memory.ts';
export {
  clearTimeout,
  dateNow,
  nextTick,
  queueMicrotask,
  refuseFakeTimers,
  setImmediate,
  setTimeout,
} from './timers.ts';
