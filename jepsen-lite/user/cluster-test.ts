/** The test of state machines that share their cluster with the registry. */
import type { RawMachine } from '../../src/client/api/machines.ts';
import type { HoldfastNode } from '../../src/index.ts';
import { checkMachines, type Machines } from '../../src/server/lifecycle/machine-options.ts';
import type { Checker } from '../checkers/verdict.ts';
import { whenActive } from '../workloads/machine-activation.ts';
import type { Workload, WorkloadContext } from '../workloads/workload.ts';
import { checkerOf, counting, OWN_WORKLOAD, type CheckHistory } from './machine-workload.ts';

/**
 * One client of a run. `machine` returns the calls of a state machine, and `registry` is that of
 * `connect`. The run decides time and chance: never use the platform's clock, timers or random
 * numbers here.
 */
export interface ClusterClient extends Pick<
  WorkloadContext,
  'registry' | 'machine' | 'random' | 'pause' | 'stopped' | 'invoke' | 'note'
> {
  /** Counts from 0. */
  readonly client: number;
}

/** The code that nodes with the registry run. */
export interface ClusterCode {
  /** State machines beside the registry, as `Holdfast.start` takes them. */
  readonly machines: Machines;
  /**
   * `jepsen-lite real` calls it in the process of each node, once the node has started: the place
   * for handlers of `effects`. Simulated nodes have no process.
   */
  readonly onStart?: (node: HoldfastNode) => unknown;
}

/** What clients do under faults with a cluster as you run it, and how the result is judged. */
export interface ClusterTest extends ClusterCode {
  /**
   * The calls of each client until `stopped()`. The history contains those made through `invoke`.
   */
  readonly workload: (client: ClusterClient) => Promise<void>;
  /** The last calls, made by one client after everything was healed. */
  readonly finish?: (client: ClusterClient) => Promise<void>;
  /**
   * Judges the history: a function that returns a complaint in one sentence, or a checker, such as
   * `linearizability(model)`.
   */
  readonly check?: CheckHistory | Checker;
  /**
   * The earlier version of the code. The nodes begin with it, and are upgraded one after another
   * while faults occur.
   */
  readonly earlier?: ClusterCode;
  /**
   * Clocks, random numbers and parts of the environment that the state machine uses without any
   * effect on its state or its results, such as `performance.now()` for a metric. They are named as
   * a failing run names them, and count only if other values change an effect.
   */
  readonly harmless?: readonly string[];
}

export function isClusterTest(test: object): test is ClusterTest {
  return 'machines' in test;
}

/** @throws HoldfastError `invalid-argument` for machines that a node would reject */
export function checkClusterTest({ machines, earlier }: ClusterTest): void {
  checkMachines(machines);
  checkMachines(earlier?.machines);
}

/** The time in which the newer versions come into force, once the last node has them. */
const UPGRADE_MS = 5_000;

export function clusterWorkloadOf(test: ClusterTest): Workload {
  const { machines, workload, finish, check, earlier } = test;
  const count = { writes: 0 };
  return {
    name: OWN_WORKLOAD,
    promise: 'what your check demands',
    checkers: check === undefined ? [] : [checkerOf(check)],
    machines,
    // Without commands, the clients may have written to the registry, which the history shows.
    get writes() {
      return count.writes > 0 ? count.writes : undefined;
    },
    setup: (context) => whenActive(context, earlier?.machines ?? machines),
    run: (context, client) => workload(clientOf(context, client, count)),
    async finish(context) {
      if (earlier !== undefined) await context.pause(UPGRADE_MS);
      await whenActive(context, machines);
      await finish?.(clientOf(context, 0, count));
    },
  };
}

/** Every function also works when it is taken out of the object. */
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
  return {
    client,
    registry: context.registry,
    machine: (definition) => {
      // The client rejects a wrong argument with the remedy.
      if (typeof definition?.callsOver !== 'function') return context.machine(definition);
      const { name } = definition;
      return context.machine({ name, callsOver: (raw) => definition.callsOver(counted(raw)) });
    },
    random: () => context.random(),
    pause: (ms) => context.pause(ms),
    stopped: () => context.stopped(),
    invoke: (f, what, call, output) => context.invoke(f, what, call, output),
    note: (f, what) => context.note(f, what),
  };
}
