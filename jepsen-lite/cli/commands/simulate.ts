/** The `simulate` command: whole clusters on virtual time, under faults drawn from each seed. */
import { availableParallelism } from 'node:os';
import type { Command } from 'commander';
import { durationOption, numberOption } from '../../../src/cli/context.ts';
import { examples } from '../../../src/cli/help.ts';
import { counted } from '../../report/numbers.ts';
import { printJson, printText } from '../../../src/cli/output.ts';
import { startProgress } from '../../../src/cli/streams/progress.ts';
import type { RunRecord } from '../../simulation/run-record.ts';
import type { SimulationResult } from '../../simulation/run.ts';
import { usageError } from '../../../src/cli/exit.ts';
import { endWith } from '../exit.ts';
import { printSavedRun, saveFailingRun, type FailingRunOptions } from '../failing-run.ts';
import { seedRuns } from '../seed-runs.ts';
import { Interruption } from '../interruption.ts';
import { checkNotWithMachine } from '../machine-flag.ts';
import { formatOf, oneOf, type Format } from '../options.ts';
import { prepareDirectory, prepareFile, reportIfWanted } from '../output-files.ts';
import { withProgress } from '../progress.ts';
import { runJson } from '../../simulation/run-text.ts';
import {
  replayCommand,
  seedsOption,
  overridesOf,
  withSimulationOptions,
} from '../simulation-flags.ts';
import type { SimulationFlags } from '../simulation-flags.ts';
import { passedLine, Tally } from '../../simulation/tally.ts';
import type { SimulateChoice } from '../../user/simulate.ts';
import { simulateMachine } from '../simulate-machine.ts';

interface SimulateFlags extends SimulationFlags {
  readonly seeds: string;
  readonly twice?: string | boolean;
  readonly keepGoing?: boolean;
  readonly jobs?: string;
  readonly shrink: string | boolean;
  readonly save: string;
  readonly report?: string;
  readonly machine?: string;
  readonly clocks?: string;
}

const CLOCKS = { good: 'good', bad: 'bad' } as const;

const EXAMPLES = examples(
  'jepsen-lite simulate',
  'jepsen-lite simulate --seeds 1..1000 --workload lock --nodes 5 --twice',
  'jepsen-lite simulate --seeds 1..10000 --jobs 4 --twice 5% --keep-going -w json',
  'jepsen-lite simulate --seeds 7 --report seed-7.html',
  'jepsen-lite simulate --machine counter-test.js --faults pause-holder,kill',
);

export function addSimulateCommand(program: Command): void {
  const command = program
    .command('simulate')
    .description('run simulated clusters under faults and check every guarantee')
    .option('--seeds <range>', 'the seeds to run, each in a separate run', '1..200');
  withSimulationOptions(command)
    .option(
      '--machine <file>',
      'a module with your own test, of locks or state machines; see below',
    )
    .option('--clocks <kind>', 'with --machine: good (the default), or bad: up to 50% off')
    .option(
      '--twice [share]',
      'check determinism: run each seed (or a share such as 5%) twice, and compare every step',
    )
    .option('--keep-going', 'continue after a violation')
    .option(
      '--jobs <number>',
      'seeds to run in parallel, one thread each (default: all cores but one)',
    )
    .option('--shrink <duration>', 'how long to shrink a failing run', '1m')
    .option('--no-shrink', 'save a failing run without shrinking it')
    .option('--save <directory>', 'where failing runs are saved', '.')
    .option(
      '--report <file>',
      'write an HTML report of the first failing run (shrunk), or else of the last run',
    )
    .addHelpText(
      'after',
      `
A seed decides everything: the cluster's size and timing, the faults, the calls of clients, and
every delivery. A run with a violation is shrunk to fewer faults and operations, and saved as a file
for jepsen-lite replay.

With --machine the clients run your own workload. The file's default export is the argument of the
function \`simulate\` in holdfast/jepsen-lite: { setup, workload, finish, check } for locks and
keys, with \`machines\` for state machines beside the registry, or \`stateMachine\` for one that
replaces it.

A run whose --faults leave out a group has no upgrades, and no extras but those of --extras.

Ctrl-C ends the command and prints the results so far. A second Ctrl-C ends it immediately.

Exit codes: 0 all passed; 1 a violation was found; 2 bad usage; 3 some run was inconclusive, no
write succeeded in any run, or the command was interrupted.
${EXAMPLES}`,
    )
    .action(async (flags: SimulateFlags, self: Command) => {
      checkNotWithMachine(self, flags, ['workload', 'extras', 'twice', 'keepGoing', 'jobs']);
      if (flags.machine === undefined) await simulate(flags, formatOf(self));
      else await simulateMachine(flags.machine, choiceOf(flags), formatOf(self));
    });
}

async function simulate(flags: SimulateFlags, format: Format): Promise<void> {
  if (flags.clocks !== undefined) {
    throw usageError('--clocks needs --machine: each built-in workload chooses its own clocks');
  }
  const { from, to } = seedsOption('--seeds', flags.seeds);
  const order = {
    overrides: overridesOf(flags),
    twice: shareOf(flags.twice),
    whole: flags.report !== undefined,
  };
  prepareDirectory('--save', flags.save);
  prepareFile('--report', flags.report);
  using interruption = new Interruption();
  const saving = { ...savingOf(flags), signal: interruption.signal };
  const progress = startProgress();
  const tally = new Tally();
  const reports = seedRuns({ from, to }, jobsOf(flags), order);
  let shown: RunRecord | undefined;
  let last: RunRecord | undefined;
  for (;;) {
    const location = (): string =>
      `seed ${from + tally.runs} of ${from}..${to}, ${counted(tally.violations, 'violation')}`;
    const asked = withProgress(progress, location, reports.next());
    const next = await interruption.unlessInterrupted(asked);
    if (next === undefined || next.done === true) break;
    const { seed, result, counts, isTwice, json, line } = next.value;
    const command = replayCommand(seed, flags);
    tally.add(counts);
    if (isTwice) tally.reruns += 1;
    if (result !== undefined) last = { ...result.record, replay: command };
    if (format === 'json') printJson({ type: 'run', ...json });
    if (counts.outcome === 'passed') continue;
    if (format !== 'json') printText(line);
    if (counts.outcome === 'unknown' || result === undefined) continue;
    const kept = await keep(result, saving, format, command);
    shown ??= kept;
    if (flags.keepGoing !== true || interruption.hasCome) break;
  }
  // After an interruption, the runs in progress end with the process.
  if (!interruption.hasCome) await reports.return(undefined);
  await reportIfWanted(shown ?? last, flags.report);
  const isCutShort = interruption.hasCome && tally.runs <= to - from;
  const end = isCutShort ? 'interrupted' : 'done';
  progress.end(tally.runs === 0 ? end : `${seedsText(from, from + tally.runs - 1)} ${end}`);
  if (format === 'json') printJson({ type: 'summary', ...tally.toJson(), interrupted: isCutShort });
  else for (const line of tally.lines(' (-w json lists all)')) printText(line);
  const outcome = isCutShort && tally.outcome === 'passed' ? 'unknown' : tally.outcome;
  if (format !== 'json' && outcome === 'passed') printText(passedLine(tally.runs, tally.lacks));
  endWith(outcome);
}

function choiceOf(flags: SimulateFlags): SimulateChoice {
  const { seeds, time, save, report, shrink, clocks } = flags;
  const { nodes, clients, faults } = overridesOf(flags);
  return {
    seeds,
    time,
    save,
    shrink: typeof shrink === 'string' ? shrink : 0,
    ...(nodes !== undefined && { nodes }),
    ...(clients !== undefined && { clients }),
    ...(faults !== undefined && { faults }),
    ...(clocks !== undefined && { clocks: oneOf('--clocks', clocks, CLOCKS) }),
    ...(report !== undefined && { report }),
  };
}

function seedsText(from: number, to: number): string {
  return from === to ? `seed ${from}` : `seeds ${from}..${to}`;
}

/** Returns the number of threads: `--jobs`, or by default all cores but one. */
function jobsOf({ jobs }: SimulateFlags): number {
  if (jobs !== undefined) return numberOption('--jobs', jobs);
  return Math.max(1, availableParallelism() - 1);
}

/** The share of seeds that are run twice, from 0 to 1. */
function shareOf(twice: string | boolean | undefined): number {
  if (typeof twice !== 'string') return twice === true ? 1 : 0;
  const percent = /^\d+(\.\d+)?%$/.test(twice) ? Number(twice.slice(0, -1)) : 0;
  if (percent > 0 && percent <= 100) return percent / 100;
  throw usageError(`--twice takes a share of the seeds, such as 5%, not '${twice}'`);
}

function savingOf({ shrink, save }: SimulateFlags): FailingRunOptions {
  const shrinkMs = typeof shrink === 'string' ? durationOption('--shrink', shrink) : 0;
  return { directory: save, shrinkMs };
}

async function keep(
  result: SimulationResult,
  saving: FailingRunOptions,
  format: Format,
  command: string,
): Promise<RunRecord> {
  // A nondeterministic run cannot be shrunk, since shrinking relies on exact replays.
  const isSteady = result.record.violation?.check !== 'determinism';
  const saved = await saveFailingRun(result, isSteady ? saving : { ...saving, shrinkMs: 0 });
  if (format === 'json') {
    printJson({ type: 'saved', path: saved.path, ...runJson(saved.record) });
  } else {
    printSavedRun(saved);
    printText(`Whole: ${command}`);
  }
  return saved.record;
}
