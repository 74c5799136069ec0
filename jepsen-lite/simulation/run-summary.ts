import type { Violation } from './run-record.ts';

/** The result of a run that has no record, and cannot be shrunk. */
export interface RunSummary {
  readonly violation: Violation | undefined;
  readonly situations: Readonly<Record<string, number>>;
  /** The initial number of nodes. */
  readonly nodes: number;
  readonly faults: number;
  readonly operations: number;
  /** In simulated time. */
  readonly durationMs: number;
}
