/** The names that a release promises to keep, one per line, so that a diff shows each change. */
import type { Command } from 'commander';
import { createProgram as createJepsenLite } from '../../jepsen-lite/cli/program.ts';
import { createProgram as createHoldfast } from '../../src/cli/program.ts';
import { knownVariables } from '../../src/settings/service-variables.ts';
import { readPublicNames } from './public-api.ts';

export const SURFACE_FILE = 'release/surface.txt';

const HEAD = `# Written by \`npm run docs:reference\`. Do not edit.
# The public names of the package. "f(x).y" is a member of a parameter, "f().y" one of a result.`;

export async function surfaceText(): Promise<string> {
  const { exports, members } = readPublicNames();
  const variables = [...knownVariables()].map(
    ([name, { readBy }]) => `${name} (${readBy.join(', ')})`,
  );
  // No node or command reads this one, so their table lacks it.
  variables.push('HOLDFAST_CONFORMANCE_LONG (conformance suite)');
  const commands = [createHoldfast(), await createJepsenLite()].flatMap(commandLines);
  const sections = [
    section('export', exports),
    section('member', members),
    section('variable', variables),
    section('command', commands),
  ];
  return `${[HEAD, ...sections].join('\n\n')}\n`;
}

function section(kind: string, names: readonly string[]): string {
  return [...new Set(names)]
    .toSorted()
    .map((name) => `${kind} ${name}`)
    .join('\n');
}

/** Includes the commands and flags that the help hides, since scripts may use them too. */
function commandLines(command: Command): string[] {
  const parts = [
    ...command.aliases().map((alias) => `(alias ${alias})`),
    ...command.registeredArguments.map((one) =>
      one.required ? `<${one.name()}>` : `[${one.name()}]`,
    ),
    ...command.options.filter(({ hidden }) => !hidden).map(({ flags }) => flags),
    ...command.commands.flatMap(commandLines),
  ];
  return [command.name(), ...parts.map((part) => `${command.name()} ${part}`)];
}
