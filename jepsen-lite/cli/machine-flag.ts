/** The option `--machine`, which makes the nodes run a user's own state machine. */
import type { Command } from 'commander';
import { HoldfastError } from '../../src/base/index.ts';
import { usageError } from '../../src/cli/exit.ts';
import { watchLoad } from '../explain/ambient/module-load.ts';
import type { Use } from '../explain/ambient/watched-call.ts';
import type { ClusterTest } from '../user/cluster-test.ts';
import { loadMachineTest, type MachineTest } from '../user/machine-test.ts';

const MAX_USES = 5;

export async function machineTestOf(file: string): Promise<MachineTest | ClusterTest> {
  try {
    const { value: test, uses } = await watchLoad(() => loadMachineTest(file));
    warnOfUses(uses.filter(({ name }) => test.harmless?.includes(name) !== true));
    return test;
  } catch (error) {
    if (error instanceof HoldfastError) throw usageError(`--machine: ${error.message}`);
    throw error;
  }
}

/**
 * Warns of the clock, random numbers or environment that the user's modules read while loading. It
 * is no error, since such a value may never reach the state machine.
 */
function warnOfUses(uses: readonly Use[]): void {
  if (uses.length === 0) return;
  const lines = [
    'warning: not tested: other values of what your modules read while they load',
    ...uses.slice(0, MAX_USES).map(({ text }) => `  ${text}`),
    '  if the state machine uses such a value, put it into the command; otherwise list it in the ' +
      `test: harmless: ['${uses[0]!.name}']`,
  ];
  process.stderr.write(`${lines.join('\n')}\n`);
}

/**
 * Throws a usage error if `--machine` is combined with a registry-only option. `names` are those
 * options' keys in the parsed flags.
 */
export function checkNotWithMachine(
  command: Command,
  { machine }: { readonly machine?: string },
  names: readonly string[],
): void {
  if (machine === undefined) return;
  const given = names.find((name) => command.getOptionValueSource(name) === 'cli');
  const option = command.options.find((one) => one.attributeName() === given)?.long;
  if (option === undefined || option === null) return;
  throw usageError(`${option} is for the registry, and does not go with --machine`);
}
