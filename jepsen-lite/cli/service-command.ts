/** A command that runs a simulation of a service's processes for each of a range of seeds. */
import type { Command } from 'commander';
import { examples } from '../../src/cli/help.ts';
import { printJson, printText } from '../../src/cli/output.ts';
import { startProgress } from '../../src/cli/streams/progress.ts';
import type { ReplicaRunOptions, ReplicaRunResult } from '../replicas/run.ts';
import { counted } from '../report/numbers.ts';
import { endWith } from './exit.ts';
import { Interruption } from './interruption.ts';
import { formatOf } from './options.ts';
import { seedsOption } from './simulation-flags.ts';

interface ServiceFlags {
  readonly seeds: string;
  readonly keepGoing?: boolean;
  readonly log?: boolean;
  readonly backups?: boolean;
}

interface ServiceCommand {
  readonly name: string;
  readonly description: string;
  /** The help of `--log`. */
  readonly log: string;
  readonly run: (options: Omit<ReplicaRunOptions, 'scenario'>) => Promise<ReplicaRunResult>;
  /** Replaces `run` with `--backups`; absent if the command lacks that option. */
  readonly runWithBackups?: ServiceCommand['run'];
}

export function addServiceCommand(program: Command, command: ServiceCommand): void {
  const { name, description, log } = command;
  const added = program
    .command(name)
    .description(description)
    .option('--seeds <range>', 'the seeds to run, each in a separate run', '1..200')
    .option('--keep-going', 'continue after a violation')
    .option('--log', log)
    .addHelpText(
      'after',
      `
A seed decides everything, so the same seed replays the same run.

Exit codes: 0 all passed; 1 a violation was found; 2 bad usage; 3 it was interrupted.
${examples(`jepsen-lite ${name} --seeds 1..2000`, `jepsen-lite ${name} --seeds 7 --log`)}`,
    )
    .action((flags: ServiceFlags, self: Command) =>
      simulate(command, flags, formatOf(self) === 'json'),
    );
  if (command.runWithBackups)
    added.option('--backups', 'stop, kill and restore replicas that have automatic backups');
}

async function simulate(
  command: ServiceCommand,
  flags: ServiceFlags,
  asJson: boolean,
): Promise<void> {
  const { from, to } = seedsOption('--seeds', flags.seeds);
  const printLine = asJson ? (line: string) => printJson({ type: 'log', line }) : printText;
  const print = flags.log === true ? printLine : undefined;
  const [name, run] =
    flags.backups === true
      ? [`${command.name} --backups`, command.runWithBackups!]
      : [command.name, command.run];
  using interruption = new Interruption();
  const progress = startProgress();
  const summary = { runs: 0, violations: 0, simulatedMs: 0 };
  const situations: Record<string, number> = {};
  for (let seed = from; seed <= to && !interruption.hasCome; seed++) {
    progress.update(() => `seed ${seed} of ${from}..${to}`);
    const result = await run({ seed, print });
    summary.runs += 1;
    summary.simulatedMs += result.durationMs;
    for (const met of Object.keys(result.situations)) situations[met] = (situations[met] ?? 0) + 1;
    if (asJson) printJson({ type: 'run', ...result });
    if (result.violation === undefined) continue;
    summary.violations += 1;
    if (!asJson) printViolation(name, result);
    if (flags.keepGoing !== true) break;
  }
  const { runs, violations, simulatedMs } = summary;
  progress.end(interruption.hasCome ? 'interrupted' : 'done');
  if (asJson) {
    printJson({ type: 'summary', ...summary, situations, interrupted: interruption.hasCome });
  } else {
    const simulated = `${Math.round(simulatedMs / 1_000)} s simulated`;
    printText(`${counted(runs, 'run')}, ${counted(violations, 'violation')}, ${simulated}`);
    const counts = Object.entries(situations).map(([met, count]) => `${met} ${count}`);
    printText(`Runs with each situation: ${counts.toSorted().join(', ')}`);
  }
  if (violations > 0) endWith('violation');
  endWith(interruption.hasCome ? 'unknown' : 'passed');
}

function printViolation(name: string, { seed, violation }: ReplicaRunResult): void {
  const { check, message, atMs } = violation!;
  printText(`seed ${seed}: ${check} at ${Math.round(atMs)} ms: ${message}`);
  printText(`Replay: npx jepsen-lite ${name} --seeds ${seed} --log`);
}
