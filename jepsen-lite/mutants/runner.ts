/** Runs simulations with each planted bug until one shows it, or its budget is used up. */
import type { RunOverrides } from '../simulation/configuration.ts';
import { optionsText, settingOf } from '../exploration/budget.ts';
import { explore } from '../exploration/explorer.ts';
import { hasOwnCommand, type Mutant } from './mutant.ts';
import type { Exploration, FoundBy, Kill, MutantResult, Outcome, Survival } from './outcome.ts';
import { plant, type PlantedSources } from './planting.ts';
import { Soundness } from './soundness.ts';
import { Trial, TrialOver } from './trial.ts';
import type { RunReport } from './trial-messages.ts';

export interface RunnerOptions {
  /** CPU time for each bug, in ms. */
  readonly budgetMs: number;
  /** CPU time for shrinking a run that shows a bug, in ms; 0 skips it. */
  readonly shrinkMs: number;
  /** How long faults last in each run, in simulated ms. */
  readonly faultsMs: number;
  readonly firstSeed: number;
  readonly onRun?: (mutant: Mutant, seeds: number) => void;
}

/** A run that takes longer counts as hanging. */
const LONGEST_RUN_MS = 180_000;
const EXPLORATION_BYTES = 2 ** 30;
const SHRINK_SLOWNESS = 20;
/**
 * A situation counts as missing once the original build reached it this many times and the mutated
 * one never did.
 */
const MET_BEFORE_MISSED = 5;

export class MutantRunner {
  readonly #options: RunnerOptions;
  readonly #soundness: Soundness;

  constructor(options: RunnerOptions) {
    this.#options = options;
    this.#soundness = new Soundness(LONGEST_RUN_MS);
  }

  /** @throws PlantingError when the build lacks a text that the bug changes */
  async run(mutant: Mutant): Promise<MutantResult> {
    const sources = await plant(mutant);
    const { id, breaks, file } = mutant;
    const noticedBy = mutant.noticedBy?.type ?? 'violation';
    const outcome = await this.#outcomeOf(mutant, sources);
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

  /** Kills the processes that run the unmodified build. Call it after the last `run`. */
  end(): void {
    this.#soundness.end();
  }

  async #outcomeOf(mutant: Mutant, sources: PlantedSources): Promise<Outcome> {
    const { faultsMs } = this.#options;
    const { workload, nodes, extras } = mutant;
    const overrides = { workload, nodes, extras, faultsMs };
    const search = new Search(mutant, sources, overrides, this.#options);
    try {
      return await search.run(this.#soundness);
    } finally {
      search.end();
    }
  }
}

/** The cost of one bug's runs so far, and the process that makes them. */
class Search {
  readonly #mutant: Mutant;
  readonly #sources: PlantedSources;
  readonly #overrides: RunOverrides;
  readonly #options: RunnerOptions;
  readonly #begunAt = performance.now();
  #trial: Trial | undefined;
  #seeds = 0;
  #simulatedMs = 0;
  #cpuMs = 0;
  #met = 0;
  #metBySound = 0;

  constructor(
    mutant: Mutant,
    sources: PlantedSources,
    overrides: RunOverrides,
    options: RunnerOptions,
  ) {
    this.#mutant = mutant;
    this.#sources = sources;
    this.#overrides = overrides;
    this.#options = options;
  }

  end(): void {
    this.#trial?.end();
    this.#trial = undefined;
  }

  async run(soundness: Soundness): Promise<Outcome> {
    for (let seed = this.#options.firstSeed; this.#cpuMs < this.#options.budgetMs; seed++) {
      const found = await this.#try(seed);
      const isKill = found !== undefined && (await soundness.passes(seed, this.#overrides));
      if (isKill) return await this.#killed(found, seed);
      const { noticedBy } = this.#mutant;
      if (noticedBy === undefined) continue;
      this.#metBySound += (await soundness.met(seed, this.#overrides))[noticedBy.name] ?? 0;
      if (this.#met > 0) break;
      if (this.#metBySound >= MET_BEFORE_MISSED) return this.#missed(noticedBy.name);
    }
    return { type: 'survived', ...this.#cost() };
  }

  #cost(): Omit<Survival, 'type'> {
    const wallMs = performance.now() - this.#begunAt;
    return { seeds: this.#seeds, simulatedMs: this.#simulatedMs, cpuMs: this.#cpuMs, wallMs };
  }

  /** Runs a seed; returns the run's report if it shows the bug. */
  async #try(seed: number): Promise<RunReport | TrialOver | undefined> {
    this.#seeds += 1;
    const begunAt = performance.now();
    try {
      this.#trial ??= await Trial.begin(this.#sources, this.#overrides, LONGEST_RUN_MS);
      const report = await this.#trial.run(seed, LONGEST_RUN_MS);
      this.#simulatedMs += report.simulatedMs;
      this.#cpuMs += report.cpuMs;
      this.#options.onRun?.(this.#mutant, this.#seeds);
      const { noticedBy } = this.#mutant;
      if (noticedBy !== undefined) this.#met += report.sometimes[noticedBy.name] ?? 0;
      return report.violation === undefined ? undefined : report;
    } catch (error) {
      if (!(error instanceof TrialOver)) throw error;
      this.#cpuMs += performance.now() - begunAt;
      this.end();
      return error;
    }
  }

  async #killed(found: RunReport | TrialOver, seed: number): Promise<Kill> {
    const cost = this.#cost();
    if (found instanceof TrialOver || found.violation === undefined) {
      const message = found instanceof TrialOver ? found.message : '';
      return { type: 'killed', check: 'process', message, ...cost };
    }
    const { violation, workload, faults, operations } = found;
    const run: FoundBy = { seed, workload, faults, operations };
    const small = await this.#shrunk();
    const { check, message } = violation;
    return { type: 'killed', check, message, ...cost, run: { ...run, ...(small && { small }) } };
  }

  async #shrunk(): Promise<FoundBy['small'] | undefined> {
    const { shrinkMs } = this.#options;
    const canShrink = !hasOwnCommand(this.#mutant.workload);
    if (!canShrink || shrinkMs === 0 || this.#trial === undefined) return undefined;
    try {
      // On a busy machine, CPU time passes more slowly than real time.
      const limitMs = SHRINK_SLOWNESS * shrinkMs + LONGEST_RUN_MS;
      const report = await this.#trial.shrink(shrinkMs, limitMs);
      const { faults, operations, nodes } = report;
      return { faults, operations, nodes };
    } catch (error) {
      if (!(error instanceof TrialOver)) throw error;
      return undefined;
    }
  }

  #missed(name: string): Kill {
    const message = `${name} is never met, but ${this.#metBySound} times in the sound build`;
    return { type: 'killed', check: `sometimes ${name}`, message, ...this.#cost() };
  }
}
