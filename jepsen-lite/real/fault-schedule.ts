/** Starts the faults of a round on real processes, each at its time, and undoes them. */
import { seenEffect } from '../faults/evidence.ts';
import type { Fault } from '../faults/fault.ts';
import type { InjectedFault } from '../simulation/run-record.ts';
import type { OperatorEffect } from './operator-effect.ts';

/** Schedules a callback, which is skipped if the round is over by then. */
export type Later = (delayMs: number, what: () => void) => void;

/** Injects single faults. */
export interface Injector {
  inject(fault: Fault, later: Later): OperatorEffect | Promise<OperatorEffect>;
}

interface Entry {
  readonly fault: Fault;
  readonly effect: OperatorEffect;
  readonly fromMs: number;
  toMs: number;
}

export interface FaultScheduleParts {
  readonly injector: Injector;
  readonly now: () => number;
  /** Called when a fault fails because of the harness itself. */
  readonly failed: (error: unknown) => void;
}

export class FaultSchedule {
  readonly #parts: FaultScheduleParts;
  readonly #entries: Entry[] = [];
  readonly #timers = new Set<NodeJS.Timeout>();
  readonly #doing = new Set<Promise<void>>();
  /** Whether no round of faults is running. */
  #isOver = true;

  constructor(parts: FaultScheduleParts) {
    this.#parts = parts;
  }

  /** Starts a round; `atMs` of each fault counts from here. */
  begin(faults: readonly Fault[]): void {
    this.#isOver = false;
    for (const fault of faults) this.#later(fault.atMs, () => this.#begin(fault));
  }

  /** Stops starting and undoing faults. Those that are in effect stay until they are healed. */
  async end(): Promise<void> {
    this.#isOver = true;
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
    await Promise.all(this.#doing);
  }

  /** Records that all active faults end now. The caller undoes them. */
  healed(): void {
    for (const entry of this.#entries) {
      entry.toMs = Math.min(entry.toMs, this.#parts.now());
      entry.effect.evidence?.end();
    }
  }

  /**
   * Returns the faults injected so far. One that is still active is recorded as ending at `endMs`.
   */
  records(endMs: number = this.#parts.now()): InjectedFault[] {
    return this.#entries.map(({ fault: drawn, effect, fromMs, toMs }) => {
      const { fault = drawn } = effect;
      return { fault, ...seenEffect(effect), fromMs, toMs: Math.min(toMs, endMs) };
    });
  }

  readonly #later: Later = (delayMs, what) => {
    // A slow injection may finish after the round is over. Schedule nothing then: healing undoes
    // it.
    if (this.#isOver) return;
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      what();
    }, delayMs);
    this.#timers.add(timer);
  };

  #begin(fault: Fault): void {
    const doing = this.#execute(fault)
      .catch(this.#parts.failed)
      .finally(() => this.#doing.delete(doing));
    this.#doing.add(doing);
  }

  async #execute(fault: Fault): Promise<void> {
    const { injector, now } = this.#parts;
    const begunMs = now();
    const effect = await injector.inject(fault, this.#later);
    const { undo, fromMs = begunMs } = effect;
    const entry = { fault, effect, fromMs, toMs: undo === undefined ? fromMs : Infinity };
    this.#entries.push(entry);
    if (undo === undefined) return;
    this.#later(fault.forMs, () => {
      entry.toMs = now();
      effect.evidence?.end();
      undo();
    });
  }
}
