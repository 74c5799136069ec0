/** The `check` command: checks a recorded history, from any program, against a guarantee. */
import type { Command } from 'commander';
import { unreachable } from '../../../src/base/index.ts';
import { durationOption } from '../../../src/cli/option-values.ts';
import { usageError } from '../../../src/cli/exit.ts';
import { counted } from '../../report/numbers.ts';
import { examples } from '../../../src/cli/help.ts';
import { printJson, printText } from '../../../src/cli/output.ts';
import { checkers } from '../../checkers/index.ts';
import { register } from '../../checkers/register.ts';
import { LEVELS, type IsolationLevel } from '../../checkers/transactions/anomaly.ts';
import { transactions } from '../../checkers/transactions/transactions.ts';
import type { CheckOptions, Checker, Contradiction, Verdict } from '../../checkers/verdict.ts';
import { shapeFault } from '../../checkers/shapes.ts';
import { describeOperation } from '../../history/describe.ts';
import { HistoryError } from '../../history/format.ts';
import { parseExactly } from '../../history/large-numbers.ts';
import type { Operation } from '../../history/operation.ts';
import { linesOf, readHistory } from '../../history/read.ts';
import { showTimesIn, unitOf } from '../../history/unit.ts';
import type { CheckedHistory } from '../../report/history-record.ts';
import type { Outcome } from '../../simulation/outcome.ts';
import { endWith } from '../exit.ts';
import { skippedLines, skippedText, verdictOnWhole } from '../skipped-operations.ts';
import { fileError, formatOf, oneOf, shellWord } from '../options.ts';
import { prepareFile, reportIfWanted } from '../output-files.ts';

const EXAMPLES = examples(
  'jepsen-lite check history.jsonl --model register',
  'jepsen-lite check history.jsonl --model lock -w json',
);

const DEFAULT_TIME_LIMIT = '1m';
const DEFAULT_MARGIN = '10s';

interface CheckFlags {
  readonly model: string;
  readonly timeLimit: string;
  readonly skew?: string;
  readonly drift?: string;
  readonly margin: string;
  readonly level?: string;
  readonly report?: string;
  readonly initial?: string;
}

export function addCheckCommand(program: Command): void {
  program
    .command('check')
    .description('check a recorded history against a model')
    .argument('<files...>', 'histories: JSON lines, a JSON array, or a history recorded by Jepsen')
    .requiredOption('--model <name>', `one of ${Object.keys(checkers).join(', ')}`)
    .option('--time-limit <duration>', 'how long to search before giving up', DEFAULT_TIME_LIMIT)
    .option('--skew <duration>', 'the largest difference between clocks (0 by default)')
    .option('--drift <share>', 'the largest clock drift, as a share such as 0.01 (0 by default)')
    .option(
      '--margin <duration>',
      "how long after its TTL a dead client's lock may still be held",
      DEFAULT_MARGIN,
    )
    .option('--level <name>', `isolation level of transactions: ${LEVELS.join(', ')} (the default)`)
    .option('--report <file>', 'write an HTML page that shows the history')
    .option('--initial <json>', 'the initial value of each register (none by default)')
    .addHelpText(
      'after',
      `
An operation is one line, its times in nanoseconds on one monotonic clock:
  {"process":3,"f":"put","key":"k1","value":"7","call":1234567,"return":1239999,"type":"ok",
   "output":null}
type is ok, fail (certainly not applied) or info (unknown; then return is null, and the client
continues under another process number). f is get, put, cas (its value is [from, to]), delete, lock,
... The optional field "revision" is the revision that a write created, or that a read saw. The
check first tries the order of these revisions, which takes seconds for a million lines. Without
revisions it has to search for an order; exit code 3 means that it reached the time limit.
Histories from Jepsen need no conversion: EDN, JSON, or a log with lines of operations. Times in
another unit work too, and are shown unconverted. A history is not ok while it has operations that
the model does not know, and that might affect it: the verdict is then unknown, with exit code 3.

Models:
${modelList()}
${EXAMPLES}`,
    )
    .action(async (files: readonly string[], flags: CheckFlags, command: Command) => {
      const format = formatOf(command);
      const checker = oneOf('--model', flags.model, checkers);
      const options = {
        timeLimitMs: durationOption('--time-limit', flags.timeLimit),
        ...(flags.skew !== undefined && { skewMs: durationOption('--skew', flags.skew) }),
        ...(flags.drift !== undefined && { driftShare: shareOption('--drift', flags.drift) }),
        marginMs: durationOption('--margin', flags.margin),
        ...(flags.level !== undefined && { level: levelOption(flags.level, checker) }),
        ...(flags.initial !== undefined && { initial: initialOption(flags.initial, checker) }),
      };
      endWith(await checkFiles(files, flags, { checker, options, asJson: format === 'json' }));
    });
}

/** Checks each file, and returns the worst outcome. */
async function checkFiles(
  files: readonly string[],
  flags: CheckFlags,
  common: Pick<CheckRequest, 'checker' | 'options' | 'asJson'>,
): Promise<Outcome> {
  const isOneOfMany = files.length > 1;
  if (isOneOfMany && flags.report !== undefined) {
    throw usageError('--report shows one history, not several');
  }
  prepareFile('--report', flags.report);
  const outcomes = new Set<Outcome>();
  for (const file of files) {
    const request = { ...common, file, isOneOfMany, replay: replayOf(file, flags) };
    const checked = checkHistory(await historyOf(file, common.checker), request);
    if (flags.report !== undefined) await report(checked, flags.report);
    outcomes.add(outcomeOfVerdict(checked.verdict));
  }
  if (outcomes.has('violation')) return 'violation';
  return outcomes.has('unknown') ? 'unknown' : 'passed';
}

async function report(checked: CheckedHistory, path: string): Promise<void> {
  const { recordOfHistory } = await import('../../report/history-record.ts');
  await reportIfWanted(recordOfHistory(checked), path);
}

/** The command line that repeats the check. */
function replayOf(
  file: string,
  { model, timeLimit, skew, drift, margin, level, initial }: CheckFlags,
): string {
  const path = shellWord(file);
  return [
    `npx jepsen-lite check ${path} --model ${model}`,
    ...(timeLimit === DEFAULT_TIME_LIMIT ? [] : [`--time-limit ${timeLimit}`]),
    ...(skew === undefined ? [] : [`--skew ${skew}`]),
    ...(drift === undefined ? [] : [`--drift ${drift}`]),
    ...(margin === DEFAULT_MARGIN ? [] : [`--margin ${margin}`]),
    ...(level === undefined ? [] : [`--level ${level}`]),
    ...(initial === undefined ? [] : [`--initial ${shellWord(initial)}`]),
  ].join(' ');
}

function levelOption(level: string, { name }: Checker): IsolationLevel {
  if (name !== transactions.name) throw usageError('--level belongs to --model transactions');
  return oneOf('--level', level, Object.fromEntries(LEVELS.map((one) => [one, one])));
}

function initialOption(text: string, { name }: Checker): unknown {
  if (name !== register.name) throw usageError('--initial belongs to --model register');
  try {
    return parseExactly(text);
  } catch {
    throw usageError(`--initial takes JSON, such as 0 or '""', not '${text}'`);
  }
}

function shareOption(name: string, text: string): number {
  const share = Number(text);
  if (text.trim() !== '' && share >= 0 && share < 1) return share;
  throw usageError(`${name} takes a number from 0 to below 1, not '${text}'`);
}

function modelList(): string {
  const all = Object.values(checkers);
  const width = Math.max(...all.map(({ name }) => name.length));
  return all.map(({ name, promise }) => `  ${name.padEnd(width)}  ${promise}`).join('\n');
}

async function historyOf(file: string, { name }: Checker): Promise<readonly Operation[]> {
  try {
    return await readHistory(file, (operation) => shapeFault(name, operation));
  } catch (error) {
    if (error instanceof HistoryError) throw usageError(`${file}: ${error.message}`);
    throw fileError('read the history', file, error);
  }
}

interface CheckRequest {
  readonly file: string;
  readonly checker: Checker;
  readonly options: CheckOptions;
  readonly replay: string;
  readonly asJson: boolean;
  /**
   * Whether several files are checked. Each then gets one output line that begins with its name.
   */
  readonly isOneOfMany: boolean;
}

function checkHistory(
  history: readonly Operation[],
  { file, isOneOfMany, checker, options, replay, asJson }: CheckRequest,
): CheckedHistory {
  showTimesIn(unitOf(history));
  const begunAt = performance.now();
  const ofKnown = checker.check(history, options);
  const verdict = verdictOnWhole(checker.name, history, ofKnown);
  const wallMs = Math.round(performance.now() - begunAt);
  const leftOut = skippedLines(checker.name, history);
  if (asJson) {
    const operations = history.length;
    printJson({ model: checker.name, operations, leftOut, wallMs, verdict, replay });
  } else {
    const lines = verdictLines(checker, history, verdict);
    const prefix = isOneOfMany ? `${file}: ` : '';
    for (const line of isOneOfMany ? lines.slice(0, 1) : lines) printText(prefix + line);
    if (leftOut.length > 0 && verdict === ofKnown) {
      printText(`${prefix}${checker.name}: warning: ${skippedText(leftOut)}`);
    }
    if (verdict.type === 'illegal' && !isOneOfMany) printText(`Check again: ${replay}`);
  }
  const describe = (one: Contradiction): readonly string[] => listed(one, history);
  const { initial } = options;
  return { file, history, checker, verdict, initial, replay, wallMs, listed: describe };
}

function outcomeOfVerdict({ type }: Verdict): Outcome {
  switch (type) {
    case 'ok':
      return 'passed';
    case 'illegal':
      return 'violation';
    case 'unknown':
      return 'unknown';
    default:
      return unreachable(type);
  }
}

const WAYS: Readonly<Record<string, string>> = {
  rules: 'no rule is broken',
  witness: 'the order that the history gives explains it',
  search: 'an order that explains it was found',
};

function verdictLines(
  checker: Checker,
  history: readonly Operation[],
  verdict: Verdict,
): readonly string[] {
  switch (verdict.type) {
    case 'ok': {
      const found = Object.entries(verdict.checked).filter(([, count]) => count > 0);
      const checked = found.map(([what, count]) => counted(count, what.replace(/s$/, ''), what));
      const counts = [counted(history.length, 'line'), ...checked].join(', ');
      const how = verdict.how.split(', ').map((way) => WAYS[way] ?? way);
      return [`${checker.name}: ok, ${how.join('; ')} (${counts})`];
    }
    case 'illegal':
      return [verdict, ...(verdict.further ?? [])].flatMap((one) => {
        return [`${checker.name}: violation: ${one.message}`, ...listed(one, history)];
      });
    case 'unknown':
      return [`${checker.name}: unknown: ${verdict.why}`];
    default:
      return unreachable(verdict);
  }
}

/** The operations of a contradiction, each with its name in the message and its line. */
function listed(
  { operations, names }: Contradiction,
  history: readonly Operation[],
): readonly string[] {
  const lines = linesOf(history);
  return operations.map((operation, i) => {
    const name = names === undefined ? '' : `${names[i]}, `;
    const line = lines[history.indexOf(operation)];
    const location = line === undefined ? '' : `line ${line}: `;
    return `  ${name}${location}${describeOperation(operation)}`;
  });
}
