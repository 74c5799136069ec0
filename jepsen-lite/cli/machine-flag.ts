/** The option `--machine`, which makes the nodes run a user's own state machine. */
import type { Command } from 'commander';
import { HoldfastError } from '../../src/base/index.ts';
import { usageError } from '../../src/cli/exit.ts';
import { loadOwnTest, type LoadedTest } from '../user/own-test.ts';

export async function machineTestOf(file: string): Promise<LoadedTest['test']> {
  try {
    const { test, warning } = await loadOwnTest(file);
    if (warning !== undefined) process.stderr.write(`warning: ${warning}\n`);
    return test;
  } catch (error) {
    if (error instanceof HoldfastError) throw usageError(`--machine: ${error.message}`);
    throw error;
  }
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
