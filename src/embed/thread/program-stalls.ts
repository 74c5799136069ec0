/** Measures the event loop of a program whose node runs in a Worker, and so sees only its own. */
import { Histogram, LATENCY_BOUNDS } from '../../metrics/index.ts';
import { alarms, machineClock } from '../../system/index.ts';

const POLL_MS = 100;
/** Shorter blocks are what the thread is for. From here on, the program's own calls time out. */
const LONG_MS = 5_000;
const REPEAT_MS = 60_000;
const REMEDY =
  'Its calls have waited, and its locks may have expired. Split the work that blocks it, or move ' +
  'that work to a Worker';

export class ProgramStalls {
  readonly delays: Histogram = new Histogram(
    'holdfast_event_loop_delay_seconds',
    "Lateness of a timer in the program's thread. Code that blocks the event loop delays it.",
    LATENCY_BOUNDS,
  );
  readonly #warn: (line: string) => void;
  #warnedAtMs = -Infinity;
  #cancel: (() => void) | undefined;

  constructor(warn: (line: string) => void) {
    this.#warn = warn;
  }

  start(): void {
    const dueAtMs = machineClock.now() + POLL_MS;
    this.#cancel = alarms.set(POLL_MS, () => this.#measure(dueAtMs), true);
  }

  stop(): void {
    this.#cancel?.();
  }

  #measure(dueAtMs: number): void {
    const nowMs = machineClock.now();
    const lateMs = nowMs - dueAtMs;
    this.start();
    this.delays.observe(lateMs / 1000);
    if (lateMs < LONG_MS || nowMs - this.#warnedAtMs < REPEAT_MS) return;
    this.#warnedAtMs = nowMs;
    this.#warn(`the event loop was blocked for ${Math.round(lateMs)} ms. ${REMEDY}`);
  }
}
