/**
 * Runs the build without a planted bug. A violation that occurs here too says nothing about a bug.
 * Each run is made once, even if several bugs need it.
 */
import type { PlannedRun } from './search-plan.ts';
import { Trial, TrialOver } from './trial.ts';

interface Sound {
  readonly passes: boolean;
  /** How often each coverage situation occurs. */
  readonly met: Readonly<Record<string, number>>;
}

const BROKEN_OFF: Sound = { passes: false, met: {} };

export class Soundness {
  readonly #longestMs: number;
  /** By the JSON of the planned run. */
  readonly #known = new Map<string, Promise<Sound>>();
  /** The process makes one run at a time. */
  #lastRun: Promise<unknown> = Promise.resolve();
  #trial: Trial | undefined;

  constructor(longestMs: number) {
    this.#longestMs = longestMs;
  }

  of(planned: PlannedRun): Promise<Sound> {
    const key = JSON.stringify(planned);
    const sound = this.#known.get(key) ?? this.#lastRun.then(() => this.#run(planned));
    if (!this.#known.has(key)) this.#lastRun = sound;
    this.#known.set(key, sound);
    return sound;
  }

  end(): void {
    this.#trial?.end();
    this.#trial = undefined;
  }

  async #run(planned: PlannedRun): Promise<Sound> {
    try {
      this.#trial ??= await Trial.begin({}, this.#longestMs);
      const { violation, sometimes } = await this.#trial.run(planned, this.#longestMs);
      return { passes: violation === undefined, met: sometimes };
    } catch (error) {
      if (!(error instanceof TrialOver)) throw error;
      this.end();
      return BROKEN_OFF;
    }
  }
}
