/** Runs a command line: parses the arguments, prints errors, returns the exit code. */
import { CommanderError, type Command } from 'commander';
import { printable } from '../base/index.ts';
import { watchOutput } from './streams/broken-output.ts';
import { checkDashValue, separateCommand, separateOptions, withoutValue } from './command-words.ts';
import { EXIT, errorJson, errorLine, exitCodeOf, usageError } from './exit.ts';
import { resolvePaths } from './paths.ts';

export interface RunOptions {
  /** The arguments after the program's name; by default those of this process. */
  readonly args?: readonly string[];
  /** Maps the error that a command threw to an exit code. */
  readonly codeOf?: (error: unknown) => number;
}

/**
 * Runs the command that the arguments name, and resolves to the exit code. Every error is one line
 * on stderr, which begins with the program's name, or is JSON with `-w json`.
 */
export async function runProgram(program: Command, options: RunOptions = {}): Promise<number> {
  const { args = process.argv.slice(2), codeOf = exitCodeOf } = options;
  watchOutput(program.name(), () => printsJson(program));
  takeOverErrors(program);
  program.hook('preAction', (_, command) => resolvePaths(command));
  try {
    checkDashValue(program, args);
    const separate = separateOptions(program, separateCommand(program, args));
    await program.parseAsync(separate, { from: 'user' });
    return EXIT.ok;
  } catch (error) {
    // Commander has printed its own message already.
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
    report(program, error, codeOf(error));
    return codeOf(error);
  }
}

function report(program: Command, error: unknown, exitCode: number): void {
  const [command] = program.args;
  if (printsJson(program)) {
    const json = errorJson(error, exitCode, command);
    if (json !== undefined) process.stderr.write(`${json}\n`);
    return;
  }
  const line = errorLine(error, command);
  if (line !== '') process.stderr.write(`${program.name()}: ${line}\n`);
}

/** Whether `-w json` asks for results and errors as JSON. */
function printsJson(program: Command): boolean {
  return program.opts<{ writeOut?: string }>().writeOut === 'json';
}

/** Formats a Commander error as one line that ends with a pointer to `--help`. */
function oneLine(text: string, command: string): string {
  const complaint = text
    .trim()
    .replace(/^error: /, '')
    .replace(/(?<=^unknown option ').*(?=')/s, withoutValue)
    .replace(
      /^command-argument value (.*) is invalid for argument ('\w+')/,
      'argument $2 cannot be $1',
    )
    .replace(/\.$/, '')
    .replaceAll(/\s*\n\s*/g, ' ');
  return `${complaint}; see ${command} --help`;
}

/**
 * Makes every command print an error in one line, and throw instead of exiting, so that one place
 * decides the exit code.
 */
function takeOverErrors(program: Command, command = program, parents = ''): void {
  const name = `${parents}${command.name()}`;
  command.exitOverride().configureOutput({
    outputError: (text, write) => {
      const line = oneLine(text, name);
      const shown = printable(line);
      const json = errorJson(usageError(line), EXIT.usage);
      write(printsJson(program) ? `${json}\n` : `${program.name()}: ${shown}\n`);
    },
  });
  for (const child of command.commands) takeOverErrors(program, child, `${name} `);
}
