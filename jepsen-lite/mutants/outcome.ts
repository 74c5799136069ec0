/** The result of a planted bug. */
/** How a bug was found, and at what cost. */
export interface Kill {
  readonly type: 'killed';
  /**
   * What detected the bug: a violated check, `process` if the process died, or a missing situation.
   */
  readonly check: string;
  readonly message: string;
  /** The number of runs, including the one that found the bug. */
  readonly seeds: number;
  readonly simulatedMs: number;
  /** The CPU time of all runs, in ms. */
  readonly cpuMs: number;
  readonly wallMs: number;
  /** The run that found the bug. */
  readonly run?: FoundBy;
}

export interface FoundBy {
  readonly seed: number;
  readonly workload: string;
  readonly faults: number;
  readonly operations: number;
  /** The size of the run after shrinking. */
  readonly small?: { readonly faults: number; readonly operations: number; readonly nodes: number };
}

/** The bug was not found within the budget. */
export interface Survival {
  readonly type: 'survived';
  readonly seeds: number;
  readonly simulatedMs: number;
  readonly cpuMs: number;
  readonly wallMs: number;
}

export type Outcome = Kill | Survival;

/** The result of searching for the bug with `jepsen-lite explore` rather than with random runs. */
export interface Exploration {
  /** The options of `jepsen-lite explore`. */
  readonly options: string;
  /** The violated check; null if none was found within the budget. */
  readonly check: string | null;
  readonly states: number;
  readonly cpuMs: number;
}

export interface MutantResult {
  readonly id: string;
  readonly breaks: string;
  readonly file: string;
  /** How the bug should be noticed. */
  readonly noticedBy: 'violation' | 'situation';
  readonly outcome: Outcome;
  /** The result of `explore`, for bugs that have `Mutant.explored`. */
  readonly explored?: Exploration;
}
