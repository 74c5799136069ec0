/** What the node in a service's Worker gets from the program's thread. Elsewhere it is empty. */
import type { Metric } from '../../metrics/index.ts';

/** The figures of the process that only the program's thread can measure. */
export interface ProgramReport {
  readonly heapBytes: number;
  /** How long its event loop has been busy. */
  readonly busyMs: number;
  readonly work: readonly Metric[];
  /** These replace the node's metrics of the same names. */
  readonly replaced: readonly Metric[];
}

export const programThread: {
  /**
   * Resolves once the program's thread has responded, and has updated `report`. A probe waits for
   * it, so that an orchestrator still restarts a program that hangs.
   */
  ask?: () => Promise<void>;
  report?: ProgramReport | undefined;
} = {};
