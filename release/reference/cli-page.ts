/** The help of every command of both programs, as one page. */
import type { Command } from 'commander';
import { createProgram as createJepsenLite } from '../../jepsen-lite/cli/program.ts';
import { createProgram as createHoldfast } from '../../src/cli/program.ts';
import { GENERATED, type Page } from './page.ts';

const COLUMNS = 100;

export async function cliPage(): Promise<Page> {
  // The help prints the endpoints of this variable as the default.
  delete process.env['HOLDFAST_ENDPOINTS'];
  const programs = [createHoldfast(), await createJepsenLite()];
  const parts = [
    GENERATED,
    '# Command line',
    [
      'The help of every command of `holdfast` and `jepsen-lite`, as `COMMAND --help` prints it.',
      'Each command also takes the options of its program, which are listed with the program only.',
    ].join('\n'),
    ...programs.flatMap((program) => [`## \`${program.name()}\``, ...chapters(program, [])]),
  ];
  return { file: 'cli.md', text: parts.join('\n\n') };
}

/** A program or command, then the commands below it. */
function chapters(command: Command, parents: readonly string[]): string[] {
  const path = [...parents, command.name()];
  const heading = parents.length === 0 ? [] : [`### \`${path.join(' ')}\``];
  const commands = command
    .createHelp()
    .visibleCommands(command)
    .filter((one) => one.name() !== 'help');
  return [
    ...heading,
    `\`\`\`text\n${helpOf(command)}\n\`\`\``,
    ...commands.flatMap((one) => chapters(one, path)),
  ];
}

/** The help in a fixed width, without the options that it repeats from the program. */
function helpOf(command: Command): string {
  let help = '';
  command.configureHelp({ showGlobalOptions: false }).configureOutput({
    writeOut: (text) => (help += text),
    getOutHelpWidth: () => COLUMNS,
    getOutHasColors: () => false,
  });
  command.outputHelp();
  return help.trim();
}
