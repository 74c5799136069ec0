/** What the node in a service's Worker gets from the program's thread. Elsewhere it is empty. */
import type { Metric } from '../metrics/index.ts';

export const programThread: {
  /**
   * Resolves once the program's thread has responded, and has updated `workMetrics`. A probe waits
   * for it, so that an orchestrator still restarts a program that hangs.
   */
  ask?: () => Promise<void>;
  workMetrics?: readonly Metric[];
} = {};
