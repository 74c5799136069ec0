/** The nodes and clients that faults can hit. */
export interface FaultTargets {
  readonly nodes: readonly string[];
  readonly clients: number;
  /** All faults begin within this time. */
  readonly faultsMs: number;
  /** The cluster's election timeout, which sets the time scale of faults. */
  readonly electionTimeoutMs: number;
  /** The minimum time that each leader keeps its role when leaders are lost in succession. */
  readonly leastReignMs?: number;
  /** The kinds to draw; all if absent. */
  readonly kinds?: ReadonlySet<string>;
  /** Clocks may drift without limit, since no guarantee of the run relies on them. */
  readonly clocksMayPart: boolean;
}
