/** The options of one run of a plan. */
import type { PlanGroup } from './draw-faults.ts';

/** A name that `--faults` takes. */
export type PlanFaultName = PlanGroup | 'pause-holder';

export interface PlanOptions {
  /** The path of the plan file. The plan's commands run in its directory. */
  readonly file: string;
  readonly seed: number;
  readonly clients: number;
  /** How long faults occur, in ms. */
  readonly faultsMs: number;
  /** The average interval between the starts of two faults, in ms. */
  readonly everyMs: number;
  readonly faults: readonly PlanFaultName[];
  /**
   * How long the program may take to serve clients, after its first start and after all faults are
   * healed.
   */
  readonly readyMs: number;
  /**
   * Where logs and data are kept after a violation; by default the system's temporary directory.
   */
  readonly save?: string | undefined;
  /** The command that repeats the run. */
  readonly replay: string;
  readonly onProgress: (line: string) => void;
  /** Ends the run early. The history so far is still checked. */
  readonly signal: AbortSignal;
}
