/** The `run` command: any program under faults, as the user's plan describes. */
import type { Command } from 'commander';
import { HoldfastError } from '../../../src/base/index.ts';
import { durationOption, numberOption } from '../../../src/cli/context.ts';
import { usageError } from '../../../src/cli/exit.ts';
import { examples } from '../../../src/cli/help.ts';
import { printJson, printText } from '../../../src/cli/output.ts';
import { startProgress } from '../../../src/cli/streams/progress.ts';
import { loadPlan } from '../../plan/check-plan.ts';
import { PLAN_GROUPS } from '../../plan/draw-faults.ts';
import { runPlan, type PlanResult } from '../../plan/run-plan.ts';
import type { PlanFaultName, PlanOptions } from '../../plan/plan-options.ts';
import { servedShare, describeViolation } from '../../plan/violation-text.ts';
import { isLost, neverLostLines } from '../../report/hold-text.ts';
import { counted } from '../../report/numbers.ts';
import { outcomeOf } from '../../simulation/outcome.ts';
import {
  explanationLines,
  idleFaultLines,
  outcomeLine,
  runJson,
} from '../../simulation/run-text.ts';
import { failingCalls } from '../../simulation/vacuity.ts';
import { endWith } from '../exit.ts';
import { Interruption } from '../interruption.ts';
import { formatOf, groupsOf, numberUpTo, shellWord, type Format } from '../options.ts';
import { prepareDirectory, prepareFile, reportIfWanted, writeHistory } from '../output-files.ts';

interface RunFlags {
  readonly seed: string;
  readonly time: string;
  readonly every: string;
  readonly clients: string;
  readonly faults: string;
  readonly ready: string;
  readonly save?: string;
  readonly history?: string;
  readonly report?: string;
}

const FAULTS: readonly PlanFaultName[] = [...PLAN_GROUPS, 'pause-holder'];
const MAX_CLIENTS = 100;
/**
 * The minimum share of time in which calls must succeed. Below it, the command warns that little
 * was tested: faults came faster than the program recovered.
 */
const LEAST_SERVED = 0.5;
const DEFAULTS = {
  seed: '1',
  time: '20s',
  every: '2s',
  clients: '5',
  faults: 'all',
  ready: '15s',
} as const;

const EXAMPLES = examples(
  'jepsen-lite run redis.js',
  'jepsen-lite run redis.js --faults kill --time 10s --report run.html',
  'jepsen-lite run my-locks.js --faults pause-holder',
  'jepsen-lite run etcd.js --time 2m --every 5s',
);

export function addRunCommand(program: Command): void {
  program
    .command('run')
    .description(
      'run any program under faults, as a plan file describes, and check what its clients see',
    )
    .argument('<plan>', 'a module whose default export says how to start and to call the program')
    .option('--seed <number>', 'decides the faults and their times, and the calls', DEFAULTS.seed)
    .option('--time <duration>', 'how long faults occur', DEFAULTS.time)
    .option(
      '--every <duration>',
      'interval between faults; a longer interval also makes each fault last longer',
      DEFAULTS.every,
    )
    .option('--clients <number>', 'number of clients', DEFAULTS.clients)
    .option('--faults <list>', `all, or some of ${FAULTS.join(',')}`, DEFAULTS.faults)
    .option(
      '--ready <duration>',
      'how long the program may take to serve, at its start and after faults',
      DEFAULTS.ready,
    )
    .option(
      '--save <directory>',
      'where to keep logs and data after a violation (default: a temporary directory)',
    )
    .option('--history <file>', 'write the history, one operation per line')
    .option('--report <file>', 'write an HTML report')
    .addHelpText(
      'after',
      `
The shortest plan, for a program that stores values:
  export default {
    start: 'my-server --port $PORT --data $DATA',
    client: {
      put: 'my-client --port $PORT put $KEY $VALUE',
      get: 'my-client --port $PORT get $KEY',
    },
  };

The program runs on this machine, and listens on 127.0.0.1. Its processes are killed and paused,
connections are cut and slowed down, and disks become slow, full, stuck or fail. Afterwards
everything is healed, and each node has to serve again. At the end, and after Ctrl-C, all processes
and their files are removed; after a violation, logs and data are kept. The seed repeats the
schedule, but not the timing of the program. A fault counts only if it had an observable effect.

With lockTtl in the plan, pause-holder pauses a process beyond that TTL after it has printed
'jepsen-lite: acquired NAME', and before it has printed 'jepsen-lite: released NAME'.

Exit codes: 0 passed; 1 a violation was found; 2 the plan is invalid, or its program does not run;
3 the run was inconclusive, tested nothing, or was interrupted.
${EXAMPLES}`,
    )
    .action(async (file: string, flags: RunFlags, self: Command) => {
      await run(file, flags, formatOf(self));
    });
}

async function run(file: string, flags: RunFlags, format: Format): Promise<void> {
  const chosen = {
    file,
    seed: numberOption('--seed', flags.seed),
    faultsMs: durationOption('--time', flags.time),
    everyMs: durationOption('--every', flags.every),
    clients: numberUpTo('--clients', flags.clients, MAX_CLIENTS),
    faults: groupsOf(flags.faults, FAULTS),
    readyMs: durationOption('--ready', flags.ready),
    save: flags.save,
    replay: replayOf(file, flags),
  };
  if (flags.save !== undefined) prepareDirectory('--save', flags.save);
  prepareFile('--history', flags.history);
  prepareFile('--report', flags.report);
  const progress = startProgress();
  using interruption = new Interruption();
  const { signal } = interruption;
  const onProgress = (line: string): void => progress.update(() => line);
  const result = await resultOf({ ...chosen, signal, onProgress }, flags.faults === 'all');
  const { record } = result;
  progress.clear();
  await writeHistory(record, flags.history);
  await reportIfWanted(record, flags.report);
  printResult(result, format, signal.aborted);
  const outcome = outcomeOf(record);
  endWith(interruption.hasCome && outcome === 'passed' ? 'unknown' : outcome);
}

/** @param isAll whether `--faults` is `all`, which leaves out what the plan cannot have */
async function resultOf(options: PlanOptions, isAll: boolean): Promise<PlanResult> {
  try {
    const plan = await loadPlan(options.file);
    if (plan.lockTtl !== undefined || !options.faults.includes('pause-holder')) {
      return await runPlan(plan, options);
    }
    if (isAll) return await runPlan(plan, { ...options, faults: PLAN_GROUPS });
    throw usageError(
      "--faults pause-holder needs the TTL of the locks in the plan: lockTtl: '15s'",
    );
  } catch (error) {
    if (error instanceof HoldfastError) throw usageError(error.message);
    throw error;
  }
}

function replayOf(file: string, flags: RunFlags): string {
  const given = (['time', 'every', 'clients', 'faults', 'ready'] as const).flatMap((name) => {
    return flags[name] === DEFAULTS[name] ? [] : [`--${name} ${shellWord(flags[name])}`];
  });
  return ['npx jepsen-lite run', shellWord(file), `--seed ${flags.seed}`, ...given].join(' ');
}

function printResult({ record, kept }: PlanResult, format: Format, isInterrupted: boolean): void {
  const { holds = [] } = record;
  const lostLocks = holds.filter(isLost).length;
  if (format === 'json') {
    const more = { lostLocks, kept: kept ?? null, interrupted: isInterrupted };
    printJson({ type: 'run', ...runJson(record), ...more });
    return;
  }
  printText(`${outcomeLine(record)}${isInterrupted ? ' (interrupted)' : ''}`);
  const { violation } = record;
  for (const line of violation === undefined ? [] : explanationLines(violation)) printText(line);
  const story = describeViolation(record);
  if (story.length > 0) printText('How it came about:');
  for (const line of story) printText(line);
  for (const line of idleFaultLines(record)) printText(line);
  if (holds.length > 0) {
    const all = counted(holds.length, 'hold');
    printText(
      lostLocks === 0
        ? `No holder lost its lock in ${all}, so that case was not tested.`
        : `${lostLocks} of ${all} ended with the loss of the lock.`,
    );
  }
  if (lostLocks > 0) {
    const [held, lost] = [holds, holds.filter(isLost)].map(
      (all) => new Set(all.map(({ lock }) => lock)),
    );
    for (const line of neverLostLines(held!, lost!)) printText(line);
  }
  const failing = failingCalls(record.history);
  if (failing.length > 0) printText(`These calls never succeeded: ${failing.join(', ')}.`);
  const served = servedShare(record);
  if (served < LEAST_SERVED) {
    const share = `${Math.round(100 * served)} %`;
    printText(`Little was tested: calls succeeded in ${share} of the time. Try a longer --every.`);
  }
  if (outcomeOf(record) !== 'passed') printText(`A similar run: ${record.replay}`);
}
