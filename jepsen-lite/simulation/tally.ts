/** Adds up the counts of many runs. */
import { counted } from '../report/numbers.ts';
import { situationText } from '../report/record-text.ts';
import { hadEffect } from '../report/fault-text.ts';
import { NAME_SEPARATOR, type RunRecord } from './run-record.ts';
import { outcomeOf, type Outcome } from './outcome.ts';
import { withAllSituations } from './sometimes.ts';
import { lacksOf, lacksText, type Lack } from './vacuity.ts';

const MS_PER_S = 1_000;

/** The counts of one run. */
export interface RunCounts {
  readonly outcome: Outcome;
  readonly workload: string;
  /** The workloads of a mixed run that had no successful call under faults. */
  readonly untestedWorkloads: readonly string[];
  readonly operations: number;
  /** The number of faults that took effect. */
  readonly faults: number;
  readonly lacks: readonly Lack[];
  readonly simulatedMs: number;
  readonly wallMs: number;
  readonly sometimes: Readonly<Record<string, number>>;
}

export function countsOf(record: RunRecord): RunCounts {
  return {
    outcome: outcomeOf(record),
    workload: record.workload.name,
    untestedWorkloads: record.untestedWorkloads ?? [],
    operations: record.history.length,
    faults: record.faults.filter(hadEffect).length,
    lacks: lacksOf(record),
    simulatedMs: record.durationMs,
    wallMs: record.wallMs,
    sometimes: record.sometimes,
  };
}

/** At most this many situations that never occurred are named. */
const MAX_NAMED = 6;

function neverLines(names: readonly string[], where: string): readonly string[] {
  if (names.length === 0) return [];
  const summary = names.slice(0, MAX_NAMED).map(situationText);
  const more = names.length - summary.length;
  if (more > 0) summary.push(`and ${more} more; more seeds reach more of them${where}`);
  return [`not tested, because it never happened: ${summary.join('; ')}`];
}

/** The last line of a command that passed. The notes on coverage before it read like a failure. */
export function passedLine(runs: number, lacks: readonly Lack[]): string {
  const line = `passed: no violation in ${counted(runs, 'run')}`;
  return lacks.length === 0 ? line : `${line}, but ${lacksText(lacks)}`;
}

export class Tally {
  readonly #begunAt = performance.now();
  readonly #outcomes = { passed: 0, violation: 0, unknown: 0 };
  readonly #sometimes = new Map<string, number>();
  /** The number of runs of each workload, without its untested turns. */
  readonly #workloads = new Map<string, number>();
  /** The turns of workloads in mixed runs that had no successful call under faults. */
  #untestedTurns = 0;
  readonly #wallMs: number[] = [];
  /** The number of runs that were repeated and compared. */
  reruns = 0;
  #operations = 0;
  #faults = 0;
  #simulatedMs = 0;
  #lacks: readonly Lack[] = [];

  add(run: RunCounts): void {
    const { outcome, workload, sometimes } = run;
    this.#outcomes[outcome] += 1;
    this.#lacks = run.lacks.filter((lack) => this.runs === 0 || this.#lacks.includes(lack));
    this.#operations += run.operations;
    this.#faults += run.faults;
    this.#simulatedMs += run.simulatedMs;
    this.#wallMs.push(run.wallMs);
    for (const name of workload.split(NAME_SEPARATOR)) {
      const tested = run.untestedWorkloads.includes(name) ? 0 : 1;
      this.#workloads.set(name, (this.#workloads.get(name) ?? 0) + tested);
    }
    this.#untestedTurns += run.untestedWorkloads.length;
    for (const [what, count] of Object.entries(sometimes)) {
      this.#sometimes.set(what, (this.#sometimes.get(what) ?? 0) + count);
    }
  }

  get outcome(): Outcome {
    if (this.#outcomes.violation > 0) return 'violation';
    return this.#counted.unknown > 0 ? 'unknown' : 'passed';
  }

  /**
   * What every run lacked for a meaningful test, such as successful writes; empty if the runs
   * together tested something.
   */
  get lacks(): readonly Lack[] {
    return this.#lacks;
  }

  /**
   * The counts of outcomes. If no run had a successful write, all count as unknown; a single run
   * may lack one by chance.
   */
  get #counted(): Readonly<Record<Outcome, number>> {
    if (!this.#lacks.includes('writes')) return this.#outcomes;
    return { passed: 0, violation: 0, unknown: this.runs };
  }

  get runs(): number {
    return this.#wallMs.length;
  }

  get violations(): number {
    return this.#outcomes.violation;
  }

  toJson(): Record<string, unknown> {
    return {
      runs: this.runs,
      ...this.#counted,
      testedNothing: this.#lacks,
      reruns: this.reruns,
      operations: this.#operations,
      faults: this.#faults,
      simulatedMs: Math.round(this.#simulatedMs),
      wallMs: Math.round(performance.now() - this.#begunAt),
      workloads: Object.fromEntries(this.#workloads),
      untestedTurns: this.#untestedTurns,
      sometimes: withAllSituations(Object.fromEntries(this.#sometimes)),
    };
  }

  outcomesLine(): string {
    const { passed, violation, unknown } = this.#counted;
    const runs = counted(this.runs, 'run');
    const line = `${runs}: ${passed} passed, ${violation} with a violation, ${unknown} unknown`;
    return this.#lacks.length === 0 ? line : `${line}; tested nothing: ${lacksText(this.#lacks)}`;
  }

  /**
   * The summary, including the situations that never occurred.
   * @param where the location that lists all counts, if there is one
   */
  lines(where = ''): readonly string[] {
    const never = [...this.#sometimes].filter(([, count]) => count === 0).map(([what]) => what);
    return [...this.sizeLines(), ...this.#untestedLines(), ...neverLines(never, where)];
  }

  #untestedLines(): readonly string[] {
    if (this.#untestedTurns === 0) return [];
    const all = [...this.#workloads.values()].reduce((a, b) => a + b, this.#untestedTurns);
    const turns = `${this.#untestedTurns} of ${all} turns of workloads`;
    const line = `${turns} had no successful call under faults`;
    const never = [...this.#workloads].filter(([, runs]) => runs === 0).map(([name]) => name);
    return [never.length === 0 ? line : `${line}; not tested under faults: ${never.join(', ')}`];
  }

  /** How much was run, and with which outcomes. */
  sizeLines(): readonly string[] {
    const wallS = (performance.now() - this.#begunAt) / MS_PER_S;
    const simulatedS = this.#simulatedMs / MS_PER_S;
    const pace = simulatedS / Math.max(wallS, 0.001);
    return [
      this.outcomesLine(),
      `${counted(this.#operations, 'operation')} under ${counted(this.#faults, 'fault')}; ` +
        `${Math.round(simulatedS)} s of the clusters' time in ${wallS.toFixed(1)} s, ` +
        `${pace.toFixed(pace < 10 ? 1 : 0)} times as fast as real time`,
      ...(this.reruns === 0
        ? []
        : [`${counted(this.reruns, 'run')} repeated, to compare every step`]),
    ];
  }
}
