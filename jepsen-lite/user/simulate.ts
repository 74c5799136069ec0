/** Runs a user's clients and state machines in simulated clusters. */
import { withBreakpoints } from '../explain/ambient/breakpoints.ts';
import { explainRun, violationByRepetition, type RunEvidence } from '../explain/explain-run.ts';
import type { Explanation, RunRecord, Violation } from '../simulation/run-record.ts';
import { checkClusterTest, isClusterTest, withMachines } from './cluster-test.ts';
import type { ClusterTest, RegistryTest } from './cluster-test.ts';
import { FailedCalls } from './failed-calls.ts';
import type { MachineTest } from './machine-test.ts';
import { MachineWarnings } from './machine-warnings.ts';
import { OWN_WORKLOAD } from './machine-workload.ts';
import { MisusedLocks } from './misused-locks.ts';
import { runBeside, runInPlace, type ObservedRun } from './observed-runs.ts';
import { checkMachineOptions, MACHINE_METHODS, mustHave } from './options.ts';
import { runSeeds, type RunChoice, type RunOne, type RunsResult } from './run-seeds.ts';

/** Which runs to make with your own workload. */
export interface SimulateChoice extends RunChoice {
  /**
   * `good`, the default: clocks drift by at most 1/64, as sessions and leases assume. `bad`: they
   * drift by up to 50%, and jump. A holder's signal may then abort too late.
   */
  readonly clocks?: 'good' | 'bad';
}

export interface SimulateOptions<Shared = void> extends SimulateChoice, MachineTest<Shared> {}

/** Clients of the registry, with or without state machines beside it. */
export interface SimulateRegistryOptions<Shared = void>
  extends SimulateChoice, RegistryTest<Shared> {}

/** State machines beside the registry, with clients that call both. */
export interface SimulateClusterOptions<Shared = void>
  extends SimulateChoice, ClusterTest<Shared> {}

/**
 * Runs clusters of real nodes with your state machine on virtual time, under faults drawn from each
 * seed: partitions, crashes, pauses, failing disks, membership changes. Every step is checked
 * against Raft's guarantees. The machine must be deterministic, with equal results and equal
 * snapshots on every node, also after a restore, and `apply` must not throw. Any use of a clock, of
 * random numbers or of the environment is a violation, unless it is for logging. `check` verifies
 * the clients' history.
 *
 * It stops at the first run that fails, shrinks it and saves it. `summary` describes what was
 * found, and how to repeat the run.
 *
 * Without `stateMachine`, the nodes have the registry, and each client calls `registry`. Clients
 * that hold a lock are paused until they have lost it. `machines` adds state machines beside the
 * registry, which clients call with `machine(definition)`. In these, `apply` may throw, but
 * `warnings` names its programming errors. Timers that are pending at the end of a run are fired.
 * With `earlier`, the newer version must become active.
 *
 * @throws HoldfastError `invalid-argument` for invalid options; the message names every broken rule
 *
 * @example
 * const { passed, summary } = await simulate({
 *   stateMachine: () => new Counters(),
 *   async workload({ invoke, propose, stopped }) {
 *     while (!stopped()) {
 *       await invoke('add', { value: 1 }, () => propose(encode({ name: 'visits', by: 1 })));
 *     }
 *   },
 *   check: (history) => (history.length > 0 ? undefined : 'no client made a call'),
 * });
 */
export async function simulate<Shared = void>(
  options: SimulateRegistryOptions<Shared>,
): Promise<RunsResult>;
export async function simulate<Shared = void>(
  options: SimulateOptions<Shared>,
): Promise<RunsResult>;
export async function simulate(
  options: SimulateOptions | SimulateRegistryOptions,
): Promise<RunsResult> {
  checkMachineOptions(options);
  const test = withMachines<MachineTest>(options);
  if (isClusterTest(test)) checkClusterTest(test);
  else mustHave('stateMachine', test.stateMachine(), MACHINE_METHODS);
  const calls = new FailedCalls();
  const locks = new MisusedLocks();
  const watched = isClusterTest(test) ? locks.watch(calls.watch(test)) : calls.watch(test);
  const { run, explain, warnings } = new MachineRuns(watched);
  const own = {
    hasRegistry: isClusterTest(test),
    hasSetup: test.setup !== undefined,
    trustsClocks: options.clocks !== 'bad',
  };
  const result = await runSeeds(run, options, {
    name: 'simulate',
    workload: OWN_WORKLOAD,
    own,
    explain,
  });
  // A run with a violation ends early, perhaps before a call's first success, or before an unlock.
  const ofClients = result.failure === undefined ? [...calls.lines, ...locks.lines] : [];
  const lines = [...warnings.lines, ...ofClients];
  if (lines.length === 0) return result;
  const summary = [result.summary, ...lines.map((line) => `warning: ${line}`)].join('\n');
  return { ...result, summary, warnings: lines };
}

const NO_HANDLERS: Explanation = {
  text: 'simulate does not call onStart, so no handler of effects runs.',
  details: [
    'a client that waits for the end of effects has to acknowledge them itself, ' +
      'or test the machine in real processes: npx jepsen-lite real --machine FILE',
  ],
};

/**
 * Debugger breakpoints catch captured functions such as `Date.now`, but slow down the next run. So
 * only runs 1, 4, 16 and so on use them.
 */
const BREAKPOINTS_GROWTH = 4;

/** Executes runs, and replays their commands on single replicas to find a violation's cause. */
class MachineRuns {
  readonly warnings: MachineWarnings;
  readonly #test: MachineTest | ClusterTest;
  /** What is known of the machines of each run that failed. Shrinking copies the record. */
  readonly #evidence = new WeakMap<Violation, ObservedRun['evidence']>();
  #repetitions = 0;
  #nextWithBreakpoints = 1;

  constructor(test: MachineTest | ClusterTest) {
    this.#test = test;
    this.warnings = new MachineWarnings(test.harmless);
  }

  readonly explain = async (record: RunRecord): Promise<readonly Explanation[]> => {
    const evidence = record.violation && (await this.#evidence.get(record.violation)?.());
    if (evidence === undefined) return [];
    const isUnfinished = record.violation?.check === 'liveness';
    const hint = isUnfinished && this.#test.onStart !== undefined ? [NO_HANDLERS] : [];
    const explain = (): Promise<readonly Explanation[]> => explainRun(record, ...evidence);
    const isDifference = record.violation?.check === 'state-equal';
    return [...hint, ...(await (isDifference ? withBreakpoints(explain) : explain()))];
  };

  readonly run: RunOne = async (simulation) => {
    const test = this.#test;
    const { result, evidence } = await (isClusterTest(test)
      ? runBeside(test, simulation, this.warnings)
      : runInPlace(test, simulation, this.warnings));
    if (evidence === undefined) return result;
    let { violation } = result.record;
    // Replay the commands only after a complete run, not after one that shrinking has cut short.
    if (violation === undefined && (simulation.endsAtMs ?? Infinity) === Infinity) {
      violation = await this.#repeat(result.record, await evidence());
    }
    if (violation === undefined) return result;
    this.#evidence.set(violation, evidence);
    return { ...result, record: { ...result.record, violation } };
  };

  #repeat(record: RunRecord, evidence: readonly RunEvidence[]): Promise<RunRecord['violation']> {
    const watched = evidence.map((one): RunEvidence => {
      const run: RunEvidence['run'] = async (...given) => {
        const trace = await one.run(...given);
        this.warnings.used(trace.uses);
        return trace;
      };
      return { ...one, run };
    });
    const repeat = (): Promise<RunRecord['violation']> => violationByRepetition(record, ...watched);
    const hasCommands = evidence.some(({ commands }) => commands.length > 0);
    if (!hasCommands || ++this.#repetitions < this.#nextWithBreakpoints) return repeat();
    this.#nextWithBreakpoints *= BREAKPOINTS_GROWTH;
    return withBreakpoints(repeat);
  }
}
