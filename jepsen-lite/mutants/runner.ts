/** Searches for each planted bug with random runs, and with `explore` if it has a plan for that. */
import { optionsText, settingOf } from '../exploration/budget.ts';
import { explore } from '../exploration/explorer.ts';
import type { Mutant } from './mutant.ts';
import type { Exploration, MutantResult } from './outcome.ts';
import { plant } from './planting.ts';
import { LONGEST_RUN_MS, Search, type SearchOptions } from './search.ts';
import { Soundness } from './soundness.ts';

const EXPLORATION_BYTES = 2 ** 30;

export class MutantRunner {
  readonly #options: SearchOptions;
  readonly #soundness: Soundness;

  constructor(options: SearchOptions) {
    this.#options = options;
    this.#soundness = new Soundness(LONGEST_RUN_MS);
  }

  /** @throws PlantingError when the build lacks a text that the bug changes */
  async run(mutant: Mutant): Promise<MutantResult> {
    const sources = await plant(mutant);
    const { id, breaks, file } = mutant;
    const noticedBy = mutant.noticedBy?.type ?? 'violation';
    const outcome = await new Search(mutant, sources, this.#soundness, this.#options).run();
    const explored = await this.#explored(mutant);
    return { id, breaks, file, noticedBy, outcome, ...(explored && { explored }) };
  }

  async #explored(mutant: Mutant): Promise<Exploration | undefined> {
    const { explored: plan } = mutant;
    if (plan === undefined) return undefined;
    const limits = { ms: this.#options.budgetMs, bytes: EXPLORATION_BYTES };
    const { finding, states, cpuMs } = await explore(settingOf(plan), limits, { mutant });
    return { options: optionsText(plan), check: finding?.check ?? null, states, cpuMs };
  }

  /** Kills the process that runs the unmodified build. Call it after the last `run`. */
  end(): void {
    this.#soundness.end();
  }
}
