/** The test of a user's state machine: the same for simulated clusters and for real processes. */
import type { StateMachineNode } from '../../src/index.ts';
import type { StateMachine } from '../../src/node/index.ts';
import { whilePatched } from '../explain/ambient/patches.ts';
import { checkClusterTest, isClusterTest, withMachines, type ClusterTest } from './cluster-test.ts';
import { importTest } from './import-test.ts';
import type { MachineClient } from './machine-client.ts';
import { MachineWorkload, stepsOfRun, type TestSteps } from './machine-workload.ts';
import { checkMachineTest, MACHINE_METHODS, mustHave } from './options.ts';

/** The code that nodes run. */
export interface MachineCode {
  /** Returns a new, empty state machine; called at each start of each node. */
  readonly stateMachine: () => StateMachine;
  /**
   * Called by `jepsen-lite real` in each node's process, once the node has started. Register the
   * handler of `effects` here. Simulated nodes have no process, so their clients do such work.
   */
  readonly onStart?: (node: StateMachineNode) => unknown;
}

/** A fault test of a state machine: the clients' workload, and the check of the result. */
export interface MachineTest<Shared = void> extends MachineCode, TestSteps<MachineClient, Shared> {
  /**
   * The earlier version of the code. The nodes begin with it, and are upgraded one after another
   * while faults occur.
   */
  readonly earlier?: MachineCode;
  /**
   * Clocks, random numbers and parts of the environment that the state machine uses without any
   * effect on its state or its results, such as `performance.now()` for a metric. Name them as a
   * failing run does. They are then reported only if other values make a difference.
   */
  readonly harmless?: readonly string[];
}

/** A test, and the module that has it as its default export. */
export interface MachineModule<Test = MachineTest> {
  readonly file: string;
  readonly test: Test;
}

/** How long a client's call waits for its result, in ms. */
const CALL_TIMEOUT_MS = 5_000;

export function workloadOf(test: MachineTest): MachineWorkload {
  return new MachineWorkload({ ...stepsOfRun(test), timeoutMs: CALL_TIMEOUT_MS });
}

/**
 * Loads the test that a module exports as its default, and checks it.
 * @throws HoldfastError `invalid-argument` if the module does not load, or the test breaks a rule
 */
export async function loadMachineTest(file: string): Promise<MachineTest | ClusterTest> {
  // Load with the clock and other inputs patched, so that a captured reference such as `Date.now`
  // stays watched.
  const given = await whilePatched(() => importTest<MachineTest | ClusterTest>(file));
  checkMachineTest(`'${file}'`, given);
  const test = withMachines(given);
  if (isClusterTest(test)) {
    checkClusterTest(test);
    return test;
  }
  mustHave('stateMachine', test.stateMachine(), MACHINE_METHODS);
  if (test.earlier !== undefined) {
    mustHave('earlier.stateMachine', test.earlier.stateMachine(), MACHINE_METHODS);
  }
  return test;
}
