/** The clock and the timers of this machine, and guarded calls of the user's callbacks. */
export { checkOnRead, onAbort } from './abort.ts';
export { Alarms, alarms, MAX_TIMER_MS } from './alarms.ts';
export {
  abortDetached,
  AsyncScope,
  bindContext,
  callGuarded,
  publishGuarded,
  unawaited,
} from './callbacks.ts';
export { MachineClock, machineClock } from './machine-clock.ts';
export { elapsedMs, readClocks, type ClockReading } from './clock-reading.ts';
export { liveHeap, processMemory, usedHeapBytes, type ProcessMemory } from './process-memory.ts';
export { recoveryNote } from './recovery-note.ts';
export {
  clearTimeout,
  dateNow,
  nextTick,
  queueMicrotask,
  checkRealTimers,
  setImmediate,
  setTimeout,
} from './timers.ts';
export { SAME_REQUEST_MS, STOP_SIGNALS } from './signals.ts';
export { printToStderr, redirectStderr } from './stderr.ts';
export { systemText } from './system-text.ts';
export { warnOnce } from './warnings.ts';
export { systemTimers, type TimerSource } from './timer-source.ts';
