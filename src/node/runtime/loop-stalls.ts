/** Counts and reports the time in which other code of the process kept the node from running. */
import { STALL_MS } from '../../base/index.ts';
import type { Environment } from './contract.ts';

/** The log and the status report a stall from this length on. */
const LONG_MS = 500;
const REPEAT_MS = 10_000;
/** The status shows a stall for this long. */
const RECENT_MS = 60_000;
/** The stalls that have ended within this time show how busy the process is. */
const WINDOW_MS = 4_000;
/** A process is overloaded if repeated stalls fill this share of the window. */
const OVERLOAD_SHARE = 0.4;
const OVERLOAD_REPEAT_MS = 60_000;
const REMEDY =
  'That delays heartbeats. Check for a paused process, or a lack of CPU or memory. If the node ' +
  'still shares its thread with code that blocks it, run the node in a Worker: set ' +
  'HOLDFAST_THREAD=true for a service, or the option `thread` of Holdfast.start';
const OVERLOAD_REMEDY =
  'Each call waits for several of them. Give this process more CPU, or spread the load over more ' +
  'processes. If the node of a service has no thread of its own yet, set HOLDFAST_THREAD=true';

interface Stall {
  readonly ms: number;
  readonly endedAt: number;
}

export class LoopStalls {
  /**
   * How long an iteration of the event loop takes while the process is busy; otherwise 0. It is the
   * second longest recent stall, since a single pause says nothing about the next iteration.
   */
  iterationMs = 0;
  readonly #environment: Environment;
  readonly #isAlone: () => boolean;
  #totalMs = 0;
  /** The stalls within the window, the longest first. */
  #window: readonly Stall[] = [];
  #sortedAt = 0;
  #last: Stall = { ms: 0, endedAt: -Infinity };
  #report = { text: '', at: -Infinity };
  #overloadedAt = -Infinity;
  readonly #warnedAt = { stall: -Infinity, overload: -Infinity };

  /** @param isAlone whether the node is the only member, whose stalls cause no election */
  constructor(environment: Environment, isAlone: () => boolean = () => false) {
    this.#isAlone = isAlone;
    this.#environment = environment;
  }

  /** The total length of all stalls so far. It is subtracted from measured I/O durations. */
  get totalMs(): number {
    return this.#totalMs;
  }

  /** While this holds, one warning stands for all others about slowness. */
  get isOverloaded(): boolean {
    return this.#environment.now() - this.#overloadedAt < WINDOW_MS;
  }

  /** The last long stall or overload with its remedy, in one line; undefined if none is recent. */
  get recent(): string | undefined {
    return this.#environment.now() - this.#report.at > RECENT_MS ? undefined : this.#report.text;
  }

  /** Records that a loop iteration began `lateMs` after it was due. */
  late(lateMs: number): void {
    if (lateMs < STALL_MS && this.iterationMs === 0) return;
    const now = this.#environment.now();
    // A loaded node has thousands of iterations a second, which need not each sort the window.
    if (lateMs < STALL_MS && now - this.#sortedAt < STALL_MS) return;
    this.#sortedAt = now;
    this.#window = [...this.#window, { ms: lateMs, endedAt: now }]
      .filter(({ ms, endedAt }) => ms >= STALL_MS && now - endedAt < WINDOW_MS)
      .toSorted((a, b) => b.ms - a.ms);
    this.iterationMs = this.#window[1]?.ms ?? 0;
    if (lateMs < STALL_MS) return;
    this.#totalMs += lateMs;
    const repeatedMs = this.#window.reduce(
      (sum, { ms }) => sum + Math.min(ms, this.iterationMs),
      0,
    );
    const last = this.#last;
    this.#last = { ms: lateMs, endedAt: now };
    // A stall can span two iterations, and so push the one just before it out of the window.
    const twiceMs = now - lateMs - last.endedAt < LONG_MS ? Math.min(last.ms, lateMs) : 0;
    if (Math.max(repeatedMs, 2 * twiceMs) >= OVERLOAD_SHARE * WINDOW_MS) {
      this.#reportOverload(Math.max(this.iterationMs, twiceMs), now);
    } else if (lateMs >= LONG_MS && !this.isOverloaded) this.#reportStall(lateMs, now);
  }

  #reportStall(ms: number, now: number): void {
    const text = `the event loop was blocked for ${Math.round(ms)} ms. ${REMEDY}`;
    this.#report = { text, at: now };
    if (now - this.#warnedAt.stall < REPEAT_MS) return;
    this.#warnedAt.stall = now;
    this.#environment.log('warn', text, this.#isAlone());
  }

  #reportOverload(iterationMs: number, now: number): void {
    const pace = `iterations of its event loop take ${Math.round(iterationMs)} ms`;
    const text = `this process is overloaded: ${pace}. ${OVERLOAD_REMEDY}`;
    this.#report = { text, at: now };
    this.#overloadedAt = now;
    if (now - this.#warnedAt.overload < OVERLOAD_REPEAT_MS) return;
    this.#warnedAt.overload = now;
    this.#environment.log('warn', text);
  }
}
