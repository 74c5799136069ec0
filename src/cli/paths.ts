/** Expands the paths in flags, arguments, variables and settings as a shell would. */
import type { Command } from 'commander';
import { messageOf } from '../base/index.ts';
import { takesPath } from '../settings/table.ts';
import { expandPath } from '../system/typed-path.ts';
import { usageError } from './exit.ts';

/**
 * `expandPath` for a command.
 * @throws ExitError if the path cannot be expanded, or may mean two places
 */
export function expandedPath(origin: string, path: string): string {
  try {
    return expandPath(origin, path);
  } catch (error) {
    throw usageError(messageOf(error));
  }
}

/** The path in an environment variable. An empty variable counts as one that is not set. */
export function pathInVariable(name: string): string | undefined {
  const path = process.env[name] ?? '';
  return path.trim() === '' ? undefined : expandedPath(name, path);
}

/** Applies `expandedPath` to the path options and arguments of a command that is about to run. */
export function resolvePaths(command: Command): void {
  // For commands with `--config`, `loadConfig` expands the paths of all sources.
  if (command.options.some(({ long }) => long === '--config')) return;
  for (let one: Command | null = command; one !== null; one = one.parent) {
    for (const option of one.options.filter(({ flags }) => takesPath(flags))) {
      const name = option.attributeName();
      const origin = /--[\w-]+/.exec(option.flags)![0];
      if (one.getOptionValueSource(name) !== 'cli') continue;
      one.setOptionValueWithSource(name, resolved(origin, one.getOptionValue(name)), 'cli');
    }
  }
  for (const [at, argument] of command.registeredArguments.entries()) {
    const usage = `<${argument.name()}>`;
    const origin = `the ${argument.name()} argument`;
    if (takesPath(usage)) command.processedArgs[at] = resolved(origin, command.processedArgs[at]);
  }
}

function resolved(origin: string, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((one) => resolved(origin, one));
  return typeof value === 'string' ? expandedPath(origin, value) : value;
}
