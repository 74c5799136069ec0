/** The test of a cluster with the registry, and with any state machines beside it. */
import type { RawMachine } from '../../src/client/api/machines.ts';
import type { HoldfastNode } from '../../src/index.ts';
import { checkMachines, type Machines } from '../../src/server/lifecycle/machine-options.ts';
import { collecting } from '../history/inner-calls.ts';
import { whenActive } from '../workloads/machine-activation.ts';
import type { Workload, WorkloadContext } from '../workloads/workload.ts';
import { counting, OWN_WORKLOAD, stepsOfRun, type TestSteps } from './machine-workload.ts';
import { hasRegistry } from './options.ts';
import { recordRegistry } from './recorded-calls.ts';
import { readPause } from '../workloads/pause-length.ts';

/**
 * One client of a run. `machine` returns the calls of a state machine, and `registry` is the API
 * that `connect` returns. The run controls time and randomness: never use the platform's clock,
 * timers or random numbers here.
 */
export interface ClusterClient extends Pick<
  WorkloadContext,
  'registry' | 'machine' | 'random' | 'pause' | 'stopped' | 'invoke' | 'note'
> {
  /** The client's number, from 0. */
  readonly client: number;
}

/** The code that nodes with the registry run. */
export interface ClusterCode {
  /** State machines beside the registry, as `Holdfast.start` takes them. */
  readonly machines: Machines;
  /**
   * Called by `jepsen-lite real` in each node's process, once the node has started. Register the
   * handlers of `effects` here. Simulated nodes have no process.
   */
  readonly onStart?: (node: HoldfastNode) => unknown;
}

/**
 * A fault test of a cluster with the registry: the clients' workload, and the check of the result.
 */
export interface ClusterTest<Shared = void> extends ClusterCode, TestSteps<ClusterClient, Shared> {
  /**
   * The earlier version of the code. The nodes begin with it, and are upgraded one after another
   * while faults occur.
   */
  readonly earlier?: ClusterCode;
  /**
   * Clocks, random numbers and parts of the environment that the state machine uses without any
   * effect on its state or its results, such as `performance.now()` for a metric. Name them as a
   * failing run does. They are then reported only if other values make a difference.
   */
  readonly harmless?: readonly string[];
}

/** A `ClusterTest` that may leave out `machines`, as one of locks and keys does. */
export interface RegistryTest<Shared = void> extends Omit<ClusterTest<Shared>, 'machines'> {
  /** State machines beside the registry; none by default. */
  readonly machines?: Machines;
  readonly stateMachine?: never;
}

export function isClusterTest(test: object): test is ClusterTest {
  return 'machines' in test;
}

/** Gives an empty `machines` to a test that names no state machine. */
export function withMachines<Test extends object>(test: Test | RegistryTest): Test | ClusterTest {
  if (!hasRegistry(test)) return test as Test;
  const given = test as RegistryTest;
  return { ...given, machines: given.machines ?? {} };
}

/** @throws HoldfastError `invalid-argument` for machines that a node would reject */
export function checkClusterTest({ machines, earlier }: ClusterTest): void {
  checkMachines(machines);
  checkMachines(earlier?.machines);
}

/** The time for the newer versions to become active, once the last node has them. */
const UPGRADE_MS = 5_000;

export function clusterWorkloadOf(test: ClusterTest): Workload {
  const { machines, earlier } = test;
  const { setup, run, finish, checkers } = stepsOfRun(test);
  const count = { writes: 0 };
  return {
    name: OWN_WORKLOAD,
    promise: 'what your check demands',
    checkers,
    machines,
    // Undefined if no machine command succeeded: writes to the registry are then counted from the
    // history.
    get writes() {
      return count.writes > 0 ? count.writes : undefined;
    },
    setup(context) {
      const active = whenActive(context, earlier?.machines ?? machines);
      return setup === undefined ? active : active.then(() => setup(clientOf(context, 0, count)));
    },
    run: (context, client) => run(clientOf(context, client, count)),
    async finish(context) {
      if (earlier !== undefined) await context.pause(UPGRADE_MS);
      await whenActive(context, machines);
      await finish?.(clientOf(context, 0, count));
    },
  };
}

/**
 * Builds the client that the user's workload receives. Its functions do not use `this`, so it can
 * be destructured.
 */
function clientOf(
  context: WorkloadContext,
  client: number,
  count: { writes: number },
): ClusterClient {
  const counted = (raw: RawMachine): RawMachine => {
    const propose = raw.propose.bind(raw);
    return Object.assign(raw, {
      propose: (...given: Parameters<typeof propose>) => counting(propose(...given), count),
    });
  };
  const { registry } = context;
  recordRegistry(registry);
  return {
    client,
    registry,
    machine: (definition) => {
      // Pass an invalid definition on unchanged, so that the real client throws its helpful error.
      if (typeof definition?.callsOver !== 'function') return context.machine(definition);
      const { name } = definition;
      return context.machine({
        name,
        callsOver: (raw) => definition.callsOver(counted(raw)),
      });
    },
    random: () => context.random(),
    pause: (length) => context.pause(readPause(length)),
    stopped: () => context.stopped(),
    invoke: (f, what, call, output) => context.invoke(f, what, collecting(call), output),
    note: (f, what) => context.note(f, what),
  };
}
