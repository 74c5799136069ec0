/**
 * Runs the build without a planted bug. A violation that occurs here too says nothing about a bug.
 * Each seed is run once, even if several bugs need it.
 */
import type { RunOverrides } from '../simulation/configuration.ts';
import { Trial, TrialOver } from './trial.ts';

interface Sound {
  readonly passes: boolean;
  readonly met: Readonly<Record<string, number>>;
}

const BROKEN_OFF: Sound = { passes: false, met: {} };

export class Soundness {
  readonly #longestMs: number;
  readonly #known = new Map<string, Sound>();
  /** The child processes, keyed by the JSON of their `RunOverrides`. */
  readonly #trials = new Map<string, Trial>();

  constructor(longestMs: number) {
    this.#longestMs = longestMs;
  }

  async passes(seed: number, overrides: RunOverrides): Promise<boolean> {
    return (await this.#of(seed, overrides)).passes;
  }

  /** Returns how often each coverage situation occurs in the seed's run without a bug. */
  async met(seed: number, overrides: RunOverrides): Promise<Readonly<Record<string, number>>> {
    return (await this.#of(seed, overrides)).met;
  }

  end(): void {
    for (const trial of this.#trials.values()) trial.end();
    this.#trials.clear();
  }

  async #of(seed: number, overrides: RunOverrides): Promise<Sound> {
    const kind = JSON.stringify(overrides);
    const key = `${seed} ${kind}`;
    const known = this.#known.get(key) ?? (await this.#run(seed, overrides, kind));
    this.#known.set(key, known);
    return known;
  }

  async #run(seed: number, overrides: RunOverrides, kind: string): Promise<Sound> {
    try {
      const trial = this.#trials.get(kind) ?? (await Trial.begin({}, overrides, this.#longestMs));
      this.#trials.set(kind, trial);
      const { violation, sometimes } = await trial.run(seed, this.#longestMs);
      return { passes: violation === undefined, met: sometimes };
    } catch (error) {
      if (!(error instanceof TrialOver)) throw error;
      this.#trials.get(kind)?.end();
      this.#trials.delete(kind);
      return BROKEN_OFF;
    }
  }
}
