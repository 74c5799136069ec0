/** A user's test in a module, which the nodes' processes load too. */
import { isResumable } from '../../src/node/index.ts';
import { watchLoad } from '../explain/ambient/module-load.ts';
import type { RealOptions } from '../real/options.ts';
import { clusterWorkloadOf, isClusterTest, type ClusterTest } from './cluster-test.ts';
import { loadMachineTest, workloadOf, type MachineTest } from './machine-test.ts';
import { NO_RESUME } from './machine-warnings.ts';

const MAX_USES = 5;

export interface LoadedTest {
  readonly test: MachineTest | ClusterTest;
  /**
   * Names the clock, random numbers or environment that the user's modules read while loading. It
   * is no error, since such a value may never reach the state machine.
   */
  readonly warning: string | undefined;
}

/** @throws HoldfastError `invalid-argument` if the module does not load, or breaks a rule */
export async function loadOwnTest(file: string): Promise<LoadedTest> {
  const { value: test, uses: all } = await watchLoad(() => loadMachineTest(file));
  const uses = all.filter(({ name }) => test.harmless?.includes(name) !== true);
  if (uses.length === 0) return { test, warning: undefined };
  const lines = [
    'not tested: other values of what your modules read while they load',
    ...uses.slice(0, MAX_USES).map(({ text }) => `  ${text}`),
    '  if the state machine uses such a value, put it into the command; otherwise list it in the ' +
      `test: harmless: ['${uses[0]!.name}']`,
  ];
  return { test, warning: lines.join('\n') };
}

/** Says what real processes leave untested of the test's machine. */
export function realWarningsOf(test: MachineTest | ClusterTest): readonly string[] {
  return !isClusterTest(test) && isResumable(test.stateMachine()) ? [NO_RESUME] : [];
}

/** The options with which real processes run the test of this module. */
export function realOptionsOf(
  file: string,
  test: MachineTest | ClusterTest,
): Pick<RealOptions, 'workload' | 'machine' | 'besides'> {
  return isClusterTest(test)
    ? { besides: { file, test }, workload: () => clusterWorkloadOf(test) }
    : { machine: { file, test }, workload: () => workloadOf(test) };
}
