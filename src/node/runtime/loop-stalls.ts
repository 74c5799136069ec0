/** Counts and reports the time in which other code of the process kept the node from running. */
import type { Environment } from './contract.ts';

/** The lateness from which a loop iteration counts as a stall. Ordinary load causes less. */
const STALL_MS = 50;
/** The log and the status report a stall from this length on. */
const LONG_MS = 500;
const REPEAT_MS = 10_000;
/** The status shows a stall for this long. */
const RECENT_MS = 60_000;
const REMEDY =
  'That delays heartbeats. Check for a paused process, or a lack of CPU or memory. If your own ' +
  'code blocks it, run the node in a Worker (the option `thread` of Holdfast.start)';

export class LoopStalls {
  readonly #environment: Environment;
  readonly #isAlone: () => boolean;
  #totalMs = 0;
  #lastMs = 0;
  #endedAt = -Infinity;
  #warnedAt = -Infinity;

  /** @param isAlone whether the node is the only member, whose stalls cause no election */
  constructor(environment: Environment, isAlone: () => boolean = () => false) {
    this.#isAlone = isAlone;
    this.#environment = environment;
  }

  /** The total length of all stalls so far. It is subtracted from measured I/O durations. */
  get totalMs(): number {
    return this.#totalMs;
  }

  /** The last long stall with its remedy, in one line; undefined if none is recent. */
  get recent(): string | undefined {
    if (this.#environment.now() - this.#endedAt > RECENT_MS) return undefined;
    return `the event loop was blocked for ${Math.round(this.#lastMs)} ms. ${REMEDY}`;
  }

  /** Records that a loop iteration began `lateMs` after it was due. */
  late(lateMs: number): void {
    if (lateMs < STALL_MS) return;
    this.#totalMs += lateMs;
    if (lateMs < LONG_MS) return;
    this.#lastMs = lateMs;
    this.#endedAt = this.#environment.now();
    if (this.#endedAt - this.#warnedAt < REPEAT_MS) return;
    this.#warnedAt = this.#endedAt;
    this.#environment.log('warn', this.recent!, this.#isAlone());
  }
}
