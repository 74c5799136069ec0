/** A user's clients and checks, as a workload. */
import { HoldfastError } from '../../src/base/index.ts';
import type { CheckOptions, Checker, Verdict } from '../checkers/verdict.ts';
import type { Operation } from '../history/operation.ts';
import type { Workload } from '../workloads/workload.ts';
import { machineClient, type MachineClient, type MachineContext } from './machine-client.ts';

/** The name of a user's own workload, in records and files. */
export const OWN_WORKLOAD = 'yours';

/** A violation in a history, in one sentence, and the operations that it is about. */
export interface Complaint {
  readonly message: string;
  readonly operations?: readonly Operation[];
}

/** A user's check: describes a violation in the history, or returns undefined if there is none. */
export type CheckHistory = (history: readonly Operation[]) => string | Complaint | undefined;

export interface MachineWorkloadParts {
  readonly run: (client: MachineClient) => Promise<void>;
  readonly finish: ((client: MachineClient) => Promise<void>) | undefined;
  readonly checkers: readonly Checker[];
  readonly timeoutMs: number;
}

/**
 * Runs a user's functions as a `Workload`. It must be given `MachineContext`s, as every run with a
 * user's state machine does.
 */
export class MachineWorkload implements Workload {
  readonly name: string = OWN_WORKLOAD;
  readonly promise = 'what your check demands';
  readonly checkers: readonly Checker[];
  /** The number of successful commands, including those that `invoke` did not record. */
  writes = 0;
  readonly #parts: MachineWorkloadParts;
  readonly finish?: (context: MachineContext) => Promise<void>;

  constructor(parts: MachineWorkloadParts) {
    this.#parts = parts;
    this.checkers = parts.checkers;
    const { finish } = parts;
    if (finish === undefined) return;
    this.finish = (context) => finish(this.#clientOf(context, 0));
  }

  async run(context: MachineContext, client: number): Promise<void> {
    await this.#parts.run(this.#clientOf(context, client));
  }

  #clientOf(context: MachineContext, number: number): MachineClient {
    const client = machineClient(context, number, this.#parts.timeoutMs);
    return { ...client, propose: (command) => counting(client.propose(command), this) };
  }
}

/** Counts the write if it succeeds. Returns the same promise, so the run's timing is unchanged. */
export function counting<T>(write: Promise<T>, count: { writes: number }): Promise<T> {
  write.then(
    () => count.writes++,
    () => undefined,
  );
  return write;
}

export function checkerOf(check: Checker | CheckHistory): Checker {
  if (typeof check === 'object') return check;
  return {
    name: 'check',
    promise: 'what your check demands',
    check: (history: readonly Operation[], _options?: CheckOptions): Verdict => {
      const found = check(history);
      if (found === undefined) {
        return { type: 'ok', how: 'your check', checked: { operations: history.length } };
      }
      return { type: 'illegal', ...complaintOf(found) };
    },
  };
}

/**
 * Normalizes and validates what a user's check returned, since plain JavaScript has no type checks.
 */
function complaintOf(found: unknown): Required<Complaint> {
  if (typeof found === 'string') return { message: found, operations: [] };
  const { message, operations = [] } = Object(found) as Partial<Complaint>;
  if (typeof message === 'string') return { message, operations };
  const what = found instanceof Promise ? 'a promise' : String(found);
  throw new HoldfastError(
    'invalid-argument',
    `check returned ${what}: return a sentence or { message } for a violation, ` +
      'and undefined if there is none',
  );
}
