/** A user's clients and checks, as a workload. */
import { HoldfastError } from '../../src/base/index.ts';
import type { CheckOptions, Checker, Verdict } from '../checkers/verdict.ts';
import { collecting } from '../history/inner-calls.ts';
import type { Operation } from '../history/operation.ts';
import type { Workload } from '../workloads/workload.ts';
import { machineClient, type MachineClient, type MachineContext } from './machine-client.ts';
import { recordCalls } from './recorded-calls.ts';

/** The name of a user's own workload, in records and files. */
export const OWN_WORKLOAD = 'yours';

/** A violation in a history, in one sentence, and the operations that it is about. */
export interface Complaint {
  readonly message: string;
  readonly operations?: readonly Operation[];
}

/** A user's check: describes a violation in the history, or returns undefined if there is none. */
export type CheckHistory<Shared = void> = (
  history: readonly Operation[],
  shared: Shared,
) => string | Complaint | undefined;

/** What the clients of a test do, and how the result is checked. */
export interface TestSteps<Client, Shared = void> {
  /**
   * Called once in each run, before the clients start and before any fault. `workload`, `finish`
   * and `check` receive its result. Create here whatever they share, such as the resource that a
   * lock guards: a variable of the module would keep its value from one run to the next.
   */
  readonly setup?: (client: Client) => Shared | Promise<Shared>;
  /**
   * The calls of each client until `stopped()`. The history contains those made through `invoke`.
   */
  readonly workload: (client: Client, shared: Shared) => Promise<void>;
  /** The final calls, made by one client after all faults have been healed. */
  readonly finish?: (client: Client, shared: Shared) => Promise<void>;
  /**
   * Checks the history: a function that describes a violation in one sentence, or a checker, such
   * as `linearizability(model)`.
   */
  readonly check?: CheckHistory<Shared> | Checker;
}

/** Returns a copy of the test with another workload. */
export function withWorkload<Client, Test extends TestSteps<Client>>(
  test: Test,
  workload: TestSteps<Client>['workload'],
): Test {
  // The prototype keeps the methods of a test that is the instance of a class.
  return Object.setPrototypeOf({ ...test, workload }, test);
}

/** The steps of a test for one run. Each passes on what `setup` returned in this run. */
export interface RunSteps<Client> {
  readonly setup: ((client: Client) => Promise<void>) | undefined;
  readonly run: (client: Client) => Promise<void>;
  readonly finish: ((client: Client) => Promise<void>) | undefined;
  readonly checkers: readonly Checker[];
}

export function stepsOfRun<Client>(test: TestSteps<Client>): RunSteps<Client> {
  const { setup, workload, finish, check } = test;
  let shared: void;
  return {
    setup:
      setup &&
      (async (client) => {
        shared = await setup(client);
      }),
    run: (client) => workload(client, shared),
    finish: finish && ((client) => finish(client, shared)),
    checkers:
      check === undefined
        ? []
        : [checkerOf(typeof check === 'object' ? check : (history) => check(history, shared))],
  };
}

export interface MachineWorkloadParts extends RunSteps<MachineClient> {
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
  readonly setup?: (context: MachineContext) => Promise<void>;
  readonly finish?: (context: MachineContext) => Promise<void>;

  constructor(parts: MachineWorkloadParts) {
    this.#parts = parts;
    this.checkers = parts.checkers;
    const { setup, finish } = parts;
    if (setup !== undefined) this.setup = (context) => setup(this.#clientOf(context, 0));
    if (finish !== undefined) this.finish = (context) => finish(this.#clientOf(context, 0));
  }

  async run(context: MachineContext, client: number): Promise<void> {
    await this.#parts.run(this.#clientOf(context, client));
  }

  #clientOf(context: MachineContext, number: number): MachineClient {
    const client = machineClient(context, number, this.#parts.timeoutMs);
    const calls = recordCalls<Pick<MachineClient, 'propose' | 'query'>>({
      propose: (command) => counting(client.propose(command), this),
      query: client.query,
    });
    return {
      ...client,
      ...calls,
      invoke: (f, what, call, output) => client.invoke(f, what, collecting(call), output),
    };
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
