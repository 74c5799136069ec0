/** Checks that the programs accept the command lines that a page shows. Nothing is executed. */
import { existsSync, readFileSync } from 'node:fs';
import { CommanderError, type Command } from 'commander';
import { createProgram as createJepsenLite } from '../../jepsen-lite/cli/program.ts';
import { createProgram as createHoldfast } from '../../src/cli/program.ts';
import type { Block } from './pages.ts';
import { shellCommands } from './shell.ts';

const manifest: { scripts: Readonly<Record<string, string>> } = JSON.parse(
  readFileSync('package.json', 'utf8'),
);

/** The blocks of a page stand for one terminal: later ones know the variables of earlier ones. */
export async function commandFaults(blocks: readonly Block[]): Promise<string[]> {
  const faults: string[] = [];
  const variables = new Map<string, Map<string, string>>();
  for (const { page, line: first, text } of blocks) {
    const known = variables.get(page) ?? new Map<string, string>();
    variables.set(page, known);
    for (const { line, words } of shellCommands(text, known)) {
      const fault = await faultOf(words);
      if (fault !== undefined) faults.push(`${page}:${first + line}: ${fault}`);
    }
  }
  return faults;
}

async function faultOf(words: readonly string[]): Promise<string | undefined> {
  const [program, ...args] = words;
  if (program === 'holdfast') {
    const end = args.indexOf('--');
    const inner = end === -1 ? undefined : await faultOf(args.slice(end + 1));
    return inner ?? (await rejection(createHoldfast(), args));
  }
  if (program === 'jepsen-lite') return await rejection(await createJepsenLite(), args);
  if (program === 'npm') return scriptFault(args.filter((one) => one !== '-s'));
  if (program === 'node') return moduleFault(args);
  return undefined;
}

/** The error that the program's own parser reports for the arguments. */
async function rejection(program: Command, args: readonly string[]): Promise<string | undefined> {
  let complaint = '';
  disarm(program, (text) => (complaint += text));
  try {
    await program.parseAsync(args, { from: 'user' });
    return undefined;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return error.exitCode === 0 ? undefined : `${program.name()}: ${complaint || error.message}`;
  }
}

function disarm(command: Command, complain: (text: string) => void): void {
  command.exitOverride().configureOutput({
    writeOut: () => undefined,
    writeErr: () => undefined,
    outputError: complain,
  });
  // A group may have an action of its own. Commander has no public way to ask for that.
  const hasAction = Boolean(Reflect.get(command, '_actionHandler'));
  if (command.commands.length === 0 || hasAction) command.action(() => undefined);
  for (const child of command.commands) disarm(child, complain);
}

function scriptFault([command = '', name = '', ...args]: readonly string[]): string | undefined {
  const script = command === 'run' ? name : command;
  if (!['run', 'start', 'test'].includes(command)) return undefined;
  // A script of another package.
  if (args.includes('--prefix')) return undefined;
  if (!Object.hasOwn(manifest.scripts, script)) return `package.json has no script '${script}'`;
  if (script !== 'example') return undefined;
  const [example = ''] = args;
  const isThere = [`examples/${example}.ts`, `examples/${example}/main.ts`].some(existsSync);
  return isThere ? undefined : `there is no example '${example}'`;
}

/** Names a module of this repository that is missing; files that readers write are not checked. */
function moduleFault(args: readonly string[]): string | undefined {
  const path = args.find((one) => !one.startsWith('-')) ?? '';
  if (!/^(?:dist|test|examples|bench)\//.test(path) || existsSync(path)) return undefined;
  return `there is no ${path}`;
}
