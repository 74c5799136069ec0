/** The `explore` command: tries all orders of events in a small cluster. */
import type { Command } from 'commander';
import { durationOption, numberOption } from '../../../src/cli/option-values.ts';
import { usageError } from '../../../src/cli/exit.ts';
import { examples } from '../../../src/cli/help.ts';
import { printJson, printText } from '../../../src/cli/output.ts';
import { startProgress } from '../../../src/cli/streams/progress.ts';
import {
  DEFAULT_PLAN,
  ITEMS,
  MAX_PER_ITEM,
  MAX_NODES,
  optionName,
  settingOf,
  type Item,
  type Plan,
  type Setting,
} from '../../exploration/budget.ts';
import { explore, isInCore, repeat } from '../../exploration/explorer.ts';
import type { Explored } from '../../exploration/messages.ts';
import { resultLine, traceLines } from '../../exploration/result-text.ts';
import type { Limits } from '../../exploration/search.ts';
import type { Mutant } from '../../mutants/mutant.ts';
import { counted } from '../../report/numbers.ts';
import { endWith } from '../exit.ts';
import { Interruption } from '../interruption.ts';
import { checkPlanting, chosenMutants } from '../mutant-choice.ts';
import { formatOf } from '../options.ts';

interface ExploreFlags extends Partial<Readonly<Record<Item, string>>> {
  readonly nodes: string;
  readonly empty?: boolean;
  readonly singleEntries?: boolean;
  readonly surprises?: string;
  readonly time: string;
  readonly memory: string;
  readonly mutant?: string;
  readonly file?: string;
  readonly steps?: string;
}

const MEGABYTE = 2 ** 20;

const EXAMPLES = examples(
  'jepsen-lite explore                                      # one election, command and crash',
  'jepsen-lite explore --timeouts 2 --empty',
  'jepsen-lite explore --timeouts 1 --reads 1 --mutant 17   # must find a violation',
  'jepsen-lite explore --timeouts 3 --commands 2 --surprises 2 --time 10m',
);

export function addExploreCommand(program: Command): void {
  program
    .command('explore')
    .description('try every order of messages, timeouts, writes and crashes in a small cluster')
    .option('--nodes <number>', `how many nodes, up to ${MAX_NODES}`, '3')
    .option(
      '--empty',
      'start with empty nodes, instead of with a leader that has committed an entry',
    )
    .option('--timeouts <number>', 'timeouts, at which a node campaigns or sends heartbeats')
    .option('--commands <number>', 'commands proposed to a leader')
    .option('--reads <number>', 'linearizable reads sent to any node')
    .option('--crashes <number>', 'crashes, each with a restart')
    .option('--slow-writes <number>', 'slow disk writes; other writes complete immediately')
    .option('--cuts <number>', 'temporary partitions that isolate a node')
    .option('--losses <number>', 'lost messages')
    .option('--repeats <number>', 'duplicated messages')
    .option('--transfers <number>', 'requests to transfer leadership')
    .option('--changes <number>', 'requests to remove or demote a voter')
    .option('--snapshots <number>', 'snapshots, after which a node discards its log')
    .option('--ticks <number>', 'times that all clocks advance, to check lease reads')
    .option('--single-entries', 'send each log entry in a separate message')
    .option('--surprises <number>', 'try only orders with at most this many surprises; see below')
    .option('--time <duration>', 'end the search after this time', '60s')
    .option(
      '--memory <megabytes>',
      'end the search when the visited states use this much memory',
      '1000',
    )
    .option('--mutant <id>', 'plant this bug from `jepsen-lite mutants --list`')
    .option('--file <file>', 'read the bug from your own file')
    .option('--steps <numbers>', 'replay only these steps, as printed for a violation')
    .addHelpText(
      'after',
      `
Explores the consensus core without a network or a disk: every state that the cluster can reach,
each one once. The numbers above are a budget for what may happen, by default one timeout, one
command and one crash. Each additional event multiplies the number of states.

In the default schedule, writes complete immediately, the oldest message is delivered next, and
other events happen only while nothing is in flight. Each deviation from it is called a surprise.
Orders with few surprises are tried first.

Exit codes: 0 all orders passed, or those with up to --surprises; 1 a violation; 2 bad usage;
3 time or memory ran out first.
${EXAMPLES}`,
    )
    .action(async (flags: ExploreFlags, command: Command) => {
      const asJson = formatOf(command) === 'json';
      const setting = settingOf(planOf(flags));
      const mutant = await mutantOf(flags);
      if (flags.steps === undefined) {
        await search(setting, limitsOf(flags), mutant, asJson);
        return;
      }
      const story = await repeat(setting, stepsOf(flags.steps), { mutant });
      if (asJson) printJson({ story });
      else for (const line of traceLines(story)) printText(line);
    });
}

async function search(
  setting: Setting,
  limits: Limits,
  mutant: Mutant | undefined,
  asJson: boolean,
): Promise<void> {
  using interruption = new Interruption();
  const progress = startProgress();
  const result = await explore(setting, limits, {
    mutant,
    signal: interruption.signal,
    onProgress: ({ states, surprises }) => {
      progress.update(() => `${counted(states, 'state')}, ${counted(surprises, 'surprise')}`);
    },
  });
  progress.clear();
  if (asJson) printJson(result);
  else printResult(result);
  const isShown = result.ended === 'all' || result.ended === 'surprises';
  endWith(result.ended === 'violation' ? 'violation' : isShown ? 'passed' : 'unknown');
}

function printResult(result: Explored): void {
  printText(resultLine(result));
  if (result.path === undefined) return;
  for (const line of traceLines(result.story)) printText(line);
  if (result.path.length === 0) return;
  const command = ['jepsen-lite', ...process.argv.slice(2)].join(' ');
  printText(`These steps again: ${command} --steps ${result.path.join('.')}`);
}

async function mutantOf({ mutant: id, file }: ExploreFlags): Promise<Mutant | undefined> {
  if (id === undefined && file !== undefined) {
    throw usageError('--file needs --mutant, the id of the bug to plant');
  }
  if (id === undefined) return undefined;
  const mutants = await chosenMutants(file, id, '--mutant');
  const [mutant] = mutants;
  if (mutant === undefined || mutants.length > 1) throw usageError('--mutant takes one id');
  if (!isInCore(mutant)) {
    throw usageError(`--mutant: ${id} changes ${mutant.file}, and only src/raft is explored`);
  }
  await checkPlanting(mutants);
  return mutant;
}

function planOf(flags: ExploreFlags): Plan {
  const nodes = numberOption('--nodes', flags.nodes);
  if (nodes > MAX_NODES) throw usageError(`--nodes takes at most ${MAX_NODES}`);
  const given = ITEMS.flatMap((item) => {
    const text = flags[item];
    return text === undefined ? [] : [[item, countOf(item, text)]];
  });
  return {
    ...(given.length === 0 ? DEFAULT_PLAN : Object.fromEntries(given)),
    nodes,
    isEmpty: flags.empty === true,
    singleEntries: flags.singleEntries === true,
  };
}

function limitsOf(flags: ExploreFlags): Limits {
  return {
    ms: durationOption('--time', flags.time),
    bytes: numberOption('--memory', flags.memory) * MEGABYTE,
    ...(flags.surprises !== undefined && { surprises: countOf('surprises', flags.surprises) }),
  };
}

function countOf(name: string, text: string): number {
  const isCount = /^\d{1,2}$/.test(text) && Number(text) <= MAX_PER_ITEM;
  if (!isCount)
    throw usageError(
      `${optionName(name)} takes a whole number from 0 to ${MAX_PER_ITEM}, not '${text}'`,
    );
  return Number(text);
}

function stepsOf(text: string): readonly number[] {
  if (!/^\d+(\.\d+)*$/.test(text)) {
    throw usageError(`--steps takes numbers with dots between them, not '${text}'`);
  }
  return text.split('.').map(Number);
}
