/**
 * Prepares arguments for the parser. For example, in `holdfast lock job node --version`, everything
 * from `node` on belongs to the child command, and is not an option of `holdfast`.
 */
import type { Command, Option } from 'commander';
import { oneLine } from '../base/index.ts';
import { usageError } from './exit.ts';

/**
 * Returns the arguments with `--` inserted before the first word of the command to run, if the user
 * left it out. Anything before that word may be an option of `holdfast`.
 */
export function separateCommand(program: Command, args: readonly string[]): readonly string[] {
  const subcommandAt = nextWord(args, 0, program.options);
  const chosen = program.commands.find((one) => one.name() === args[subcommandAt]);
  const last = chosen?.registeredArguments.at(-1);
  if (chosen === undefined || last?.variadic !== true || last.name() !== 'command') return args;
  const options = [...program.options, ...chosen.options];
  let at = subcommandAt;
  for (const _ of chosen.registeredArguments) {
    at = nextWord(args, at + 1, options);
    if (args[at] === '--') return args;
  }
  if (at >= args.length) return args;
  return [...args.slice(0, at), '--', ...args.slice(at)];
}

/**
 * Resolves the two meanings of `--password-file` in `user add` and `user password`. Before the
 * subcommand, or right after `--user NAME`, it is the global option, for the caller's login.
 * Elsewhere it holds the new password, and is renamed to `--new-password-file`.
 * @throws ExitError if the meaning is ambiguous
 */
export function separateOptions(program: Command, args: readonly string[]): readonly string[] {
  const group = nextWord(args, 0, program.options);
  const from = nextWord(args, group + 1, program.options);
  if (args[group] !== 'user' || !['add', 'password'].includes(args[from] ?? '')) return args;
  const files = args.flatMap((arg, at) =>
    at > from && isOption(arg, '--password-file') ? [at] : [],
  );
  const isForLogin = (at: number): boolean =>
    args[at - 2] === '--user' || args[at - 1]!.startsWith('--user=');
  const logsIn = args.slice(from).some((arg) => isOption(arg, '--user'));
  if (logsIn && files.length > 0 && !files.some(isForLogin)) {
    const remedy = 'put the file with your own password directly after --user NAME';
    throw usageError(`--password-file is ambiguous (your password or the new one): ${remedy}`);
  }
  const own = new Set(files.filter((at) => !isForLogin(at)));
  return args.map((arg, at) => (own.has(at) ? arg.replace('--', '--new-') : arg));
}

/** Names of the positional arguments that hold a value to store or compare. */
const VALUES: ReadonlySet<string> = new Set(['value', 'old', 'new']);

/**
 * Detects a key or value that begins with a dash. It would be parsed as an option, and `put key
 * --version` would even succeed without storing anything.
 * @throws ExitError that suggests `--`, if such a word appears where an argument is missing
 */
export function checkDashValue(program: Command, args: readonly string[]): void {
  const path = [program];
  const options = [...program.options];
  let at = nextWord(args, 0, options);
  for (let command = program; command.commands.length > 0;) {
    const child = command.commands.find((one) => one.name() === args[at]);
    if (child === undefined) return;
    path.push((command = child));
    options.push(...child.options);
    if (child.commands.length > 0) at = nextWord(args, at + 1, options);
  }
  const rest = args.slice(at + 1);
  if (rest.includes('--')) return;
  const expected = path.at(-1)!.registeredArguments;
  const words = argumentsIn(rest, options);
  const missing = expected[words.length];
  if (missing === undefined || missing.variadic) return;
  const isValue = missing.required && VALUES.has(missing.name()) && words.length > 0;
  const last = rest.at(-1) ?? '';
  const suspect =
    rest.find((word, i) => isUnknown(word, rest[i - 1] ?? '', options)) ??
    (isValue && isDashed(last) ? last : undefined);
  // Leave what may be a misspelt option to Commander, whose error suggests the most similar option.
  if (suspect === undefined || (!missing.required && suspect.startsWith('--'))) return;
  const name = path.map((one) => one.name()).join(' ');
  const usage = expected.map((one) => one.name().toUpperCase()).join(' ');
  const shown = oneLine(withoutValue(suspect), 40);
  const rule = `'${shown}' is read as an option, so <${missing.name()}> is missing`;
  const example = `\`${name} [options] -- ${usage}\``;
  const remedy = `write -- before arguments that begin with a dash: ${example}`;
  throw usageError(`${rule}; ${remedy}; see ${name} --help`);
}

/** Hides the value of a mistaken `--name=value` for a message, since it may be a secret. */
export function withoutValue(word: string): string {
  return word.replace(/=.+/s, '=...');
}

/** Whether a word looks like an option. A negative number does not. */
function isDashed(word: string): boolean {
  return /^-./s.test(word) && !/^-(?:\d+|\d*\.\d+)(?:e[+-]?\d+)?$/.test(word);
}

function argumentsIn(words: readonly string[], options: readonly Option[]): readonly string[] {
  return words.filter((word, at) => !isDashed(word) && !takesNext(words[at - 1] ?? '', options));
}

function isUnknown(word: string, before: string, options: readonly Option[]): boolean {
  if (!isDashed(word) || takesNext(before, options) || ['-h', '--help'].includes(word))
    return false;
  return !options.some(
    ({ long, short }) => isOption(word, long ?? '') || word.slice(0, 2) === short,
  );
}

/** Whether `arg` is `option`, alone or as `option=value`. */
function isOption(arg: string, option: string): boolean {
  return arg === option || arg.startsWith(`${option}=`);
}

/** The position of the first word, from `from` on, that is no option and no option's value. */
function nextWord(args: readonly string[], from: number, options: readonly Option[]): number {
  let at = from;
  for (let arg = args[at]; arg !== undefined; arg = args[at]) {
    if (!/^-./.test(arg) || arg === '--') return at;
    at += takesNext(arg, options) ? 2 : 1;
  }
  return args.length;
}

/**
 * Whether `arg` is an option whose value is the next word: `--ttl 5s` or `-w json`, but not
 * `--ttl=5s` or `-wjson`.
 */
function takesNext(arg: string, options: readonly Option[]): boolean {
  return options.some(({ required, long, short }) => required && (arg === long || arg === short));
}
