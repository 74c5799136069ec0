/** The `real` command: clusters of real processes under faults, on this machine. */
import { join, parse } from 'node:path';
import type { Command } from 'commander';
import { durationOption, numberOption } from '../../../src/cli/context.ts';
import { examples } from '../../../src/cli/help.ts';
import { counted } from '../../report/numbers.ts';
import { printJson, printText } from '../../../src/cli/output.ts';
import { startProgress } from '../../../src/cli/streams/progress.ts';
import { usualStoreKind } from '../../../src/cli/store-choice.ts';
import { ALL_GROUPS, MACHINE_GROUPS, type FaultGroup } from '../../real/fault-groups.ts';
import { stagesOfAll, type Stage } from '../../real/stages.ts';
import type { RealOptions } from '../../real/options.ts';
import { resultLines } from '../../real/result-text.ts';
import { runReal } from '../../real/run-real.ts';
import type { RunRecord } from '../../simulation/run-record.ts';
import { outcomeOf } from '../../simulation/outcome.ts';
import { runJson } from '../../simulation/run-text.ts';
import { countsOf, Tally } from '../../simulation/tally.ts';
import { isClusterTest, type ClusterTest } from '../../user/cluster-test.ts';
import type { MachineTest } from '../../user/machine-test.ts';
import { realOptionsOf, realWarningsOf } from '../../user/own-test.ts';
import { workloads } from '../../workloads/index.ts';
import { endWith } from '../exit.ts';
import { Interruption } from '../interruption.ts';
import { machineTestOf, checkNotWithMachine } from '../machine-flag.ts';
import { formatOf, groupsOf, numberUpTo, oneOf, type Format } from '../options.ts';
import { prepareFile, reportIfWanted, writeHistory } from '../output-files.ts';
import { STORE_MODULE_HELP, storeOf } from '../store-flag.ts';

interface RealFlags {
  readonly seed: string;
  readonly store?: string;
  readonly time: string;
  readonly round: string;
  readonly nodes: string;
  readonly clients: string;
  readonly faults: string;
  readonly workload: string;
  readonly machine?: string;
  readonly keepGoing?: boolean;
  readonly history?: string;
  readonly report?: string;
}

const MAX_NODES = 9;
const MAX_CLIENTS = 100;
const ALL = 'all';
const EXAMPLES = examples(
  'jepsen-lite real --time 2m',
  'jepsen-lite real --store level --workload lock --faults kill,pause --report run.html',
  'jepsen-lite real --machine counter-test.js --time 1m',
  'jepsen-lite real --store my-store.js --time 1m',
  'jepsen-lite real --nodes 5 --time 10m --workload all --history run.jsonl',
);

export function addRealCommand(program: Command): void {
  program
    .command('real')
    .description('run a cluster of real processes under faults and check every guarantee')
    .option('--seed <number>', 'decides the faults, their times, and the calls of clients', '1')
    .option(
      '--store <kind>',
      'sqlite, level, file, or your own module (default: sqlite, or file without its driver)',
    )
    .option('--time <duration>', 'how long faults occur', '60s')
    .option('--round <duration>', 'how often all faults are healed and the nodes compared', '20s')
    .option('--nodes <number>', 'number of initial members', '3')
    .option('--clients <number>', 'number of clients', '5')
    .option('--faults <list>', `all, or some of ${ALL_GROUPS.join(',')}`, 'all')
    .option(
      '--workload <name>',
      `${Object.keys(workloads).join(', ')}; all: one after another, sharing --time`,
      'register',
    )
    .option('--machine <file>', 'a module with your own state machines and their test; see below')
    .option('--keep-going', 'with --workload all: continue after a violation')
    .option('--history <file>', 'write the history, one operation per line')
    .option('--report <file>', 'write an HTML report')
    .addHelpText(
      'after',
      `
Every node is a separate process on loopback, and each direction of each link goes through a proxy.
A preloaded library makes disks slow, stuck, full or failing. It needs a C compiler; without one
these faults are skipped, and the report says so. Ctrl-C ends the run early. At the end all its
processes and files are removed. The seed does not decide the timing, so the same seed gives a
similar run, not the same one.

With --workload all each workload has its own cluster, and at least one round. Each history has the
workload in its file name (run-lock.jsonl for run.jsonl). The report shows the first run that did
not pass, or else the last.

With --machine the nodes run your own state machines. The file's default export is the same as for
\`simulate\`: { machines, workload, finish, check } for machines that run alongside the registry, or
{ stateMachine, ... } for one that replaces it. In the latter case, faults that need the registry
are skipped.

${STORE_MODULE_HELP} No journal is torn or deleted then.

Exit codes: 0 passed; 1 a violation was found; 2 bad usage; 3 the run was inconclusive, tested
nothing, or was interrupted.
${EXAMPLES}`,
    )
    .action(async (flags: RealFlags, self: Command) => {
      checkNotWithMachine(self, flags, ['workload', 'keepGoing']);
      await real(flags, formatOf(self));
    });
}

async function real(flags: RealFlags, format: Format): Promise<void> {
  const test = flags.machine === undefined ? undefined : await machineTestOf(flags.machine);
  for (const line of test ? realWarningsOf(test) : []) process.stderr.write(`warning: ${line}\n`);
  const options = await optionsOf(flags, test);
  const stages = stagesOf(flags, options, test);
  prepareFile('--history', flags.history);
  prepareFile('--report', flags.report);
  const progress = startProgress();
  using interruption = new Interruption();
  const { signal } = interruption;
  const tally = new Tally();
  let shown: RunRecord | undefined;
  let last: RunRecord | undefined;
  for (const stage of stages) {
    const { name } = stage.workload();
    const onProgress = (line: string): void => progress.update(() => `${name}, ${line}`);
    const ofRun = { ...options, ...stage, signal, onProgress };
    const record = await runReal(ofRun);
    tally.add(countsOf(record));
    last = record;
    if (outcomeOf(record) !== 'passed') shown ??= record;
    await writeHistory(record, historyFile(record, flags));
    printResult(record, ofRun, format);
    if (signal.aborted || (record.violation !== undefined && flags.keepGoing !== true)) break;
  }
  progress.end(`${tally.runs} of ${counted(stages.length, 'run')} done`);
  await reportIfWanted(shown ?? last, flags.report);
  if (format === 'json') printJson({ type: 'summary', ...tally.toJson() });
  else if (stages.length > 1) printText(tally.outcomesLine());
  endWith(interruption.hasCome && tally.outcome === 'passed' ? 'unknown' : tally.outcome);
}

function printResult(record: RunRecord, options: RealOptions, format: Format): void {
  const interrupted = options.signal?.aborted === true;
  if (format === 'json') printJson({ type: 'run', ...runJson(record), interrupted });
  else for (const line of resultLines(record, options)) printText(line);
}

type OwnTest = MachineTest | ClusterTest | undefined;

async function optionsOf(
  flags: RealFlags,
  test: OwnTest,
): Promise<Omit<RealOptions, keyof Stage> & { readonly roundMs: number }> {
  return {
    store: await storeOf(flags.store ?? usualStoreKind(undefined)),
    roundMs: durationOption('--round', flags.round),
    nodes: numberUpTo('--nodes', flags.nodes, MAX_NODES),
    clients: numberUpTo('--clients', flags.clients, MAX_CLIENTS),
    faults: faultsOf(flags, test),
  };
}

interface StageOfRun extends Stage, Pick<RealOptions, 'machine' | 'besides'> {}

function stagesOf(
  flags: RealFlags,
  { roundMs }: { readonly roundMs: number },
  test: OwnTest,
): readonly StageOfRun[] {
  const seed = numberOption('--seed', flags.seed);
  const faultsMs = durationOption('--time', flags.time);
  if (flags.machine !== undefined && test !== undefined) {
    return [{ seed, faultsMs, ...realOptionsOf(flags.machine, test) }];
  }
  if (flags.workload === ALL) return stagesOfAll({ seed, faultsMs, roundMs });
  const known = { ...workloads, [ALL]: undefined };
  const workload = oneOf('--workload', flags.workload, known);
  return workload === undefined ? [] : [{ seed, faultsMs, workload }];
}

function faultsOf({ faults }: RealFlags, test: OwnTest): readonly FaultGroup[] {
  if (test === undefined || isClusterTest(test)) return groupsOf(faults, ALL_GROUPS);
  return groupsOf(faults, MACHINE_GROUPS, ' with --machine');
}

/** With several workloads, each history's file name includes the name of its workload. */
function historyFile(record: RunRecord, { history, workload }: RealFlags): string | undefined {
  if (history === undefined || workload !== ALL) return history;
  const { dir, name, ext } = parse(history);
  return join(dir, `${name}-${record.workload.name}${ext}`);
}
