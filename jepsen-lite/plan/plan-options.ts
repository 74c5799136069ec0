/** The options of one run of a plan. */
import type { PlanGroup } from './draw-faults.ts';

export interface PlanOptions {
  /** The file of the plan: its commands run in the same folder. */
  readonly file: string;
  readonly seed: number;
  readonly clients: number;
  /** How long faults occur, in ms. */
  readonly faultsMs: number;
  /** A fault begins about this often. */
  readonly everyMs: number;
  readonly faults: readonly PlanGroup[];
  /** How long the program may take until it serves, at first and after everything was healed. */
  readonly readyMs: number;
  /** Where logs and data are kept after a violation; by default with temporary files. */
  readonly save?: string | undefined;
  /** The command that repeats the run. */
  readonly replay: string;
  readonly onProgress: (line: string) => void;
  /** Ends the run early; the part up to then is checked. */
  readonly signal: AbortSignal;
}
