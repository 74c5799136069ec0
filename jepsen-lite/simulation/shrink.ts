/**
 * Shrinks a failing run: fewer faults, operations, clients and nodes, less time, weaker faults. The
 * result fails with the same kind of violation. Large parts and time are removed first, because
 * later runs are then cheaper. A removal may shift everything after it, so a smaller schedule is
 * tried with several seeds before it is given up.
 */
import { ofWorkload, type RunRecord, type Violation } from './run-record.ts';
import type { WholeSchedule } from './run.ts';
import { shrinkList } from './shrink-list.ts';
import { weakerFaults } from './shrink-faults.ts';
import {
  eagerSnapshots,
  fewerClients,
  fewerNodes,
  gapClosed,
  onlyHolderPauses,
  onlyWorkloads,
  since,
  upTo,
  withoutExtras,
  withoutLevels,
} from './shrink-schedule.ts';

/** A run, and the schedule that it executed. */
export interface ShrinkRun {
  readonly record: RunRecord;
  readonly schedule: WholeSchedule;
}

/** A smaller schedule, to be run to see whether it still fails. */
export interface ShrinkTrial extends WholeSchedule {
  /** The simulated time at which the trial may stop, since a later violation would not count. */
  readonly endsAtMs: number;
}

export interface ShrinkOptions {
  readonly run: (trial: ShrinkTrial) => Promise<ShrinkRun>;
  /** The largest number of runs; 3,000 by default. */
  readonly maxRuns?: number;
  /**
   * Called before each run. If it returns false, the shrinking ends with the smallest run so far.
   */
  readonly mayContinue?: () => boolean;
  readonly onProgress?: (reached: ShrinkRun, runs: number) => void;
}

export interface Shrunk extends ShrinkRun {
  readonly violation: Violation;
  readonly runs: number;
  /** Whether nothing more could be removed; if false, the runs or the time were used up. */
  readonly isSmallest: boolean;
}

const NS_PER_MS = 1e6;
const MAX_RUNS = 3_000;
/**
 * The fewest and the most seeds that a smaller schedule is tried with. The more it removes, the
 * more seeds it gets, since the gain is larger and the timing shifts more.
 */
const FEWEST_SEEDS = 2;
const MAX_SEEDS = 12;
/** How many idle gaps between events the shrinker tries to shorten, the longest first. */
const GAPS_TRIED = 6;
/**
 * Shares of the time before the violation. For each, the shrinker tries keeping only that final
 * part of the run.
 */
const WINDOWS = [1 / 32, 1 / 16, 1 / 8, 1 / 4, 1 / 2];
/**
 * A trial is stopped once it has outlasted the known violation's time by this share, plus
 * `LATER_TIMEOUTS` election timeouts.
 */
const LATER_SHARE = 0.25;
const LATER_TIMEOUTS = 2;

/** How much effort each removal gets. */
interface Stage {
  /** The largest number of seeds to try. */
  readonly seeds: number;
  /** The most chunks that the lists of faults and operations are split into. */
  readonly parts: number;
}

/**
 * The number of chunks in the coarse stages. `STAGES` begins with the cheapest, and with the
 * original seed, which is the most likely to fail again.
 */
const COARSE = 8;
const STAGES: readonly Stage[] = [
  { seeds: 1, parts: COARSE },
  { seeds: MAX_SEEDS, parts: COARSE },
  { seeds: 1, parts: Infinity },
  { seeds: MAX_SEEDS, parts: Infinity },
];

/**
 * @param failing a run with a violation, and its schedule
 * @throws RangeError when it has no violation
 */
export async function shrink(failing: ShrinkRun, options: ShrinkOptions): Promise<Shrunk> {
  const { violation } = failing.record;
  if (violation === undefined) throw new RangeError('only a run with a violation can be shrunk');
  const shrinking = new Shrinking(failing, violation, options);
  await shrinking.run();
  const { reached, runs, isOver } = shrinking;
  const found = reached.record.violation ?? violation;
  const record = { ...reached.record, shrunkFrom: failing.record.seed };
  return { ...reached, record, violation: found, runs, isSmallest: !isOver() };
}

class Shrinking {
  reached: ShrinkRun;
  runs = 0;
  #stage: Stage = STAGES[0]!;
  /** The operations that were called before the run ended. */
  #called: WholeSchedule['operations'];
  readonly #check: string;
  readonly #options: ShrinkOptions;

  constructor(failing: ShrinkRun, { check }: Violation, options: ShrinkOptions) {
    this.reached = failing;
    this.#called = failing.schedule.operations;
    this.#check = check;
    this.#options = options;
  }

  readonly isOver = (): boolean => {
    const { maxRuns = MAX_RUNS, mayContinue } = this.#options;
    return this.runs >= maxRuns || mayContinue?.() === false;
  };

  get #schedule(): WholeSchedule {
    return this.reached.schedule;
  }

  async run(): Promise<void> {
    for (const stage of STAGES) {
      this.#stage = stage;
      await this.#runThrough();
    }
  }

  /** Tries all kinds of removals in turn, until none of them makes the run smaller. */
  async #runThrough(): Promise<void> {
    let size = Infinity;
    while (this.#size() < size && !this.isOver()) {
      size = this.#size();
      await this.#workloads();
      for (const simplify of [onlyHolderPauses, withoutLevels, eagerSnapshots]) {
        const simple = simplify(this.#schedule);
        if (simple !== undefined) await this.#shows(simple);
      }
      for (const simple of withoutExtras(this.#schedule)) if (await this.#shows(simple)) break;
      await this.#end();
      await this.#subject();
      await this.#faults();
      await this.#operations();
      await this.#nodes();
      if (this.#stage.parts === COARSE) continue;
      await this.#weakenFaults();
      await this.#time();
    }
  }

  /**
   * Returns a size by which schedules are compared. Faults and operations weigh most, then nodes
   * and clients, then durations.
   */
  #size(): number {
    const { faults, operations, configuration } = this.#schedule;
    const { nodes, clients, faultsMs } = configuration;
    const lasting = faults.reduce((sum, { forMs }) => sum + forMs, 0);
    const things = 100 * (faults.length + operations.length) + 10 * (nodes + clients);
    return things + (lasting + faultsMs) / 1_000;
  }

  /** Runs the schedule. If it still fails, it becomes the new smallest run. */
  readonly #shows = async (
    schedule: WholeSchedule,
    seeds: number = this.#seedsFor(schedule),
  ): Promise<boolean> => {
    for (let more = 0; more < seeds && !this.isOver(); more++) {
      this.runs += 1;
      const seed = schedule.seed + more;
      const asked = { ...schedule, seed };
      const { endsAtMs } = this;
      const { record, schedule: carriedOut } = await this.#options.run({ ...asked, endsAtMs });
      if (record.violation?.check !== this.#check) continue;
      // Keep the requested schedule: the executed one would give a different run.
      this.reached = { record, schedule: asked };
      this.#called = carriedOut.operations;
      this.#options.onProgress?.(this.reached, this.runs);
      return true;
    }
    return false;
  };

  #seedsFor({ faults, operations }: WholeSchedule): number {
    const gone = Math.max(
      shareGone(faults.length, this.#schedule.faults.length),
      shareGone(operations.length, this.#schedule.operations.length),
    );
    const seeds = FEWEST_SEEDS + Math.round(gone * (MAX_SEEDS - FEWEST_SEEDS));
    return Math.min(seeds, this.#stage.seeds);
  }

  /** The simulated time after which a trial is not expected to show the same violation any more. */
  get endsAtMs(): number {
    const { record, schedule } = this.reached;
    const { violation, results } = record;
    // Histories are checked only at the end of a run.
    if (violation === undefined || results.length > 0) return Infinity;
    const { electionTimeoutMs = 0 } = schedule.configuration.settings;
    return violation.atMs * (1 + LATER_SHARE) + LATER_TIMEOUTS * electionTimeoutMs;
  }

  /** Tries keeping a single workload, and then leaving out one after another. */
  async #workloads(): Promise<void> {
    let names = this.#schedule.configuration.mix?.map(({ workload }) => workload) ?? [];
    if (names.length < 2) return;
    const { message = '' } = this.reached.record.violation ?? {};
    const blamed = names.filter((name) => message.startsWith(ofWorkload(name, '')));
    for (const name of blamed.length > 0 ? blamed : names) {
      if (await this.#shows(onlyWorkloads(this.#schedule, [name]))) return;
    }
    for (const name of names.filter((one) => !blamed.includes(one))) {
      const others = names.filter((one) => one !== name);
      if (others.length < 2) return;
      if (await this.#shows(onlyWorkloads(this.#schedule, others))) names = others;
    }
  }

  /** Removes everything after the violation, and faults that were not injected. */
  async #end(): Promise<void> {
    const { record, schedule } = this.reached;
    const carriedOut = record.faults.filter(({ note }) => note?.startsWith('not ') !== true);
    const known = new Set(carriedOut.map(({ fault }) => JSON.stringify(fault)));
    const faults = schedule.faults.filter((fault) => known.has(JSON.stringify(fault)));
    if (faults.length < schedule.faults.length) await this.#shows({ ...schedule, faults });
    const operations = this.#called;
    if (operations.length < this.#schedule.operations.length) {
      await this.#shows({ ...this.#schedule, operations });
    }
    for (const endMs of this.#ends()) {
      if (await this.#shows(upTo(this.#schedule, endMs))) break;
    }
    await this.#latest();
  }

  /** Tries keeping only the last events before the violation, which are its most likely cause. */
  async #latest(): Promise<void> {
    const untilMs = this.#foundMs();
    for (const share of WINDOWS) {
      const fromMs = untilMs * (1 - share);
      if (await this.#shows(since(this.#schedule, fromMs, this.#faultsFromMs()))) return;
    }
  }

  /**
   * Returns earlier times at which to try ending the fault phase, in ms since its start, earliest
   * first.
   */
  #ends(): number[] {
    const { faultsMs } = this.#schedule.configuration;
    const foundMs = this.#foundMs();
    const shares = [1 / 8, 1 / 4, 1 / 2, 3 / 4].map((share) => share * faultsMs);
    const ends = foundMs < faultsMs ? [...shares, foundMs + 1] : shares;
    return ends.filter((endMs) => endMs > 0 && endMs < faultsMs).toSorted((a, b) => a - b);
  }

  /** Tries keeping only the calls on the keys that the violation involves. */
  async #subject(): Promise<void> {
    const { history, violation } = this.reached.record;
    const keys = new Set(violation?.operations.map((position) => history[position]?.key));
    if (keys.size === 0 || keys.has(undefined)) return;
    const calls = new Set(history.filter(({ key }) => keys.has(key)).map(({ call }) => call));
    const operations = this.#schedule.operations.filter(({ atMs }) =>
      calls.has(Math.round(atMs * NS_PER_MS)),
    );
    if (operations.length === this.#schedule.operations.length) return;
    await this.#shows({ ...this.#schedule, operations });
  }

  async #faults(): Promise<void> {
    const shows = (faults: WholeSchedule['faults']): Promise<boolean> =>
      this.#shows({ ...this.#schedule, faults });
    if (this.#schedule.faults.length > COARSE) {
      for (const kind of kindsOf(this.#schedule)) {
        await shows(this.#schedule.faults.filter(({ type }) => type !== kind));
      }
    }
    await shrinkList(this.#schedule.faults, shows, this.#stage.parts);
  }

  async #operations(): Promise<void> {
    const clients = new Set(this.#schedule.operations.map(({ client }) => client));
    for (const left of clients) {
      const operations = this.#schedule.operations.filter(({ client }) => client !== left);
      await this.#shows({ ...this.#schedule, operations });
    }
    await shrinkList(
      this.#schedule.operations,
      (operations) => this.#shows({ ...this.#schedule, operations }),
      this.#stage.parts,
    );
    const fewer = fewerClients(this.#schedule);
    if (fewer !== undefined) await this.#shows(fewer);
  }

  async #nodes(): Promise<void> {
    for (let nodes = 1; nodes < this.#schedule.configuration.nodes; nodes++) {
      if (await this.#shows(fewerNodes(this.#schedule, nodes))) return;
    }
  }

  async #weakenFaults(): Promise<void> {
    for (let at = 0; at < this.#schedule.faults.length; at++) {
      while (await this.#weakenFault(at));
    }
  }

  /** Whether one of the fault's weaker forms still shows the violation. */
  async #weakenFault(at: number): Promise<boolean> {
    for (const weaker of weakerFaults(this.#schedule.faults[at]!)) {
      const faults = this.#schedule.faults.with(at, weaker);
      if (await this.#shows({ ...this.#schedule, faults })) return true;
    }
    return false;
  }

  async #time(): Promise<void> {
    for (let rank = 0; rank < GAPS_TRIED; rank++) {
      const closed = gapClosed(this.#schedule, rank, this.#faultsFromMs());
      if (closed === undefined) return;
      await this.#shows(closed, 1);
    }
  }

  /**
   * The time of the violation, in milliseconds since the faults began. Histories are checked only
   * at the end of a run, so for them it is the end of the contradicting operations.
   */
  #foundMs(): number {
    const { history, violation } = this.reached.record;
    const ends = (violation?.operations ?? []).flatMap((position) => {
      const operation = history[position];
      return operation === undefined ? [] : [operation.return ?? operation.call];
    });
    const atMs = ends.length === 0 ? (violation?.atMs ?? 0) : Math.max(...ends) / NS_PER_MS;
    return atMs - this.#faultsFromMs();
  }

  #faultsFromMs(): number {
    const { phases } = this.reached.record;
    return phases.find(({ name }) => name === 'safety')?.fromMs ?? 0;
  }
}

/** Kinds of faults, the most frequent first. */
function kindsOf({ faults }: WholeSchedule): readonly string[] {
  const counts = new Map<string, number>();
  for (const { type } of faults) counts.set(type, (counts.get(type) ?? 0) + 1);
  return [...counts].toSorted(([, a], [, b]) => b - a).map(([type]) => type);
}

function shareGone(left: number, all: number): number {
  return all === 0 ? 0 : 1 - left / all;
}
