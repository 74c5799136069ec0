/** Makes the planned runs with one planted bug until one shows it, or its budget is used up. */
import { availableParallelism } from 'node:os';
import { hasOwnRunner, type Mutant } from './mutant.ts';
import type { FoundBy, Kill, Outcome, Survival } from './outcome.ts';
import type { PlantedSources } from './planting.ts';
import { hasHints, plannedRuns, type PlannedRun } from './search-plan.ts';
import type { Soundness } from './soundness.ts';
import { Trial, TrialOver } from './trial.ts';
import type { RunReport } from './trial-messages.ts';

export interface SearchOptions {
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
export const LONGEST_RUN_MS = 180_000;
const SHRINK_SLOWNESS = 20;
/**
 * A situation counts as missing once the original build reached it this many times and the mutated
 * one never did.
 */
const MET_BEFORE_MISSED = 5;
/** Each further process spends seconds of the budget on compiling the same code. */
const MAX_PROCESSES = 2;

/** A run that shows the bug. */
interface Finding {
  /** Its position in the plan. */
  readonly position: number;
  readonly planned: PlannedRun;
  readonly report: RunReport | TrialOver;
  /** The process that has made it, unless that has died. */
  readonly trial: Trial | undefined;
}

export class Search {
  readonly #mutant: Mutant;
  readonly #sources: PlantedSources;
  readonly #soundness: Soundness;
  readonly #options: SearchOptions;
  readonly #plan: Iterator<PlannedRun, never>;
  readonly #begunAt = performance.now();
  readonly #trials = new Set<Trial>();
  readonly #findings: Finding[] = [];
  #seeds = 0;
  #simulatedMs = 0;
  #cpuMs = 0;
  #met = 0;
  #metBySound = 0;

  constructor(
    mutant: Mutant,
    sources: PlantedSources,
    soundness: Soundness,
    options: SearchOptions,
  ) {
    this.#mutant = mutant;
    this.#sources = sources;
    this.#soundness = soundness;
    this.#options = options;
    this.#plan = plannedRuns(mutant, options.firstSeed, options.faultsMs);
  }

  async run(): Promise<Outcome> {
    const length = hasHints(this.#mutant) ? 1 : Math.min(availableParallelism(), MAX_PROCESSES);
    try {
      // All runs that have begun end, so the result does not depend on which process is quicker.
      await Promise.all(Array.from({ length }, () => this.#makeRuns()));
      const [first] = this.#findings.toSorted((a, b) => a.position - b.position);
      if (first !== undefined) return await this.#killed(first);
      return this.#missed() ?? { type: 'survived', ...this.#cost() };
    } finally {
      for (const trial of this.#trials) trial.end();
    }
  }

  get #isOver(): boolean {
    const isDecided = this.#met > 0 || this.#metBySound >= MET_BEFORE_MISSED;
    return isDecided || this.#findings.length > 0 || this.#cpuMs >= this.#options.budgetMs;
  }

  /** Makes the next runs of the plan in one process, and in a new one if that dies. */
  async #makeRuns(): Promise<void> {
    const { noticedBy } = this.#mutant;
    let trial: Trial | undefined;
    while (!this.#isOver) {
      const position = this.#seeds++;
      const planned = this.#plan.next().value;
      const begunAt = performance.now();
      let report: RunReport | TrialOver;
      try {
        trial ??= await Trial.begin(this.#sources, LONGEST_RUN_MS);
        this.#trials.add(trial);
        report = await trial.run(planned, LONGEST_RUN_MS);
        this.#count(report);
      } catch (error) {
        if (!(error instanceof TrialOver)) throw error;
        this.#cpuMs += performance.now() - begunAt;
        report = error;
        trial = undefined;
      }
      const hasFailed = report instanceof TrialOver || report.violation !== undefined;
      if (!hasFailed && noticedBy === undefined) continue;
      const sound = await this.#soundness.of(planned);
      if (hasFailed && sound.passes) this.#findings.push({ position, planned, report, trial });
      if (noticedBy !== undefined) this.#metBySound += sound.met[noticedBy.name] ?? 0;
    }
  }

  #count({ simulatedMs, cpuMs, sometimes }: RunReport): void {
    const { noticedBy } = this.#mutant;
    this.#simulatedMs += simulatedMs;
    this.#cpuMs += cpuMs;
    if (noticedBy !== undefined) this.#met += sometimes[noticedBy.name] ?? 0;
    this.#options.onRun?.(this.#mutant, this.#seeds);
  }

  #cost(): Omit<Survival, 'type'> {
    const wallMs = performance.now() - this.#begunAt;
    return { seeds: this.#seeds, simulatedMs: this.#simulatedMs, cpuMs: this.#cpuMs, wallMs };
  }

  async #killed({ planned, report, trial }: Finding): Promise<Kill> {
    const cost = this.#cost();
    if (report instanceof TrialOver)
      return { type: 'killed', check: 'process', message: report.message, ...cost };
    const { seed, workload, faults, operations } = report;
    const small = hasOwnRunner(planned.overrides.workload) ? undefined : await this.#shrunk(trial!);
    const run: FoundBy = { seed, workload, faults, operations, ...(small && { small }) };
    return { type: 'killed', ...report.violation!, ...cost, run };
  }

  async #shrunk(trial: Trial): Promise<FoundBy['small'] | undefined> {
    const { shrinkMs } = this.#options;
    if (shrinkMs === 0) return undefined;
    try {
      // On a busy machine, CPU time passes more slowly than real time.
      const limitMs = SHRINK_SLOWNESS * shrinkMs + LONGEST_RUN_MS;
      const { faults, operations, nodes } = await trial.shrink(shrinkMs, limitMs);
      return { faults, operations, nodes };
    } catch (error) {
      if (!(error instanceof TrialOver)) throw error;
      return undefined;
    }
  }

  #missed(): Kill | undefined {
    if (this.#met > 0 || this.#metBySound < MET_BEFORE_MISSED) return undefined;
    const { name } = this.#mutant.noticedBy!;
    const message = `${name} is never met, but ${this.#metBySound} times in the sound build`;
    return { type: 'killed', check: `sometimes ${name}`, message, ...this.#cost() };
  }
}
