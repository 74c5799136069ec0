/** The `mutants` command: plants known bugs, and checks whether the harness finds them. */
import { cpus } from 'node:os';
import type { Command } from 'commander';
import { durationOption } from '../../../src/cli/context.ts';
import { examples } from '../../../src/cli/help.ts';
import { printJson, printText } from '../../../src/cli/output.ts';
import { startProgress } from '../../../src/cli/streams/progress.ts';
import { resultsPage } from '../../mutants/results-page.ts';
import { resultLine, summaryLine, summaryOf } from '../../mutants/results-text.ts';
import type { Mutant } from '../../mutants/mutant.ts';
import type { MutantResult } from '../../mutants/outcome.ts';
import { endWith } from '../exit.ts';
import { Interruption } from '../interruption.ts';
import { checkPlanting, chosenMutants } from '../mutant-choice.ts';
import { formatOf, numberUpTo } from '../options.ts';
import { prepareFile, writeText } from '../output-files.ts';

interface MutantFlags {
  readonly only?: string;
  readonly file?: string;
  readonly budget: string;
  readonly time: string;
  readonly firstSeed: string;
  readonly shrink: string | boolean;
  readonly table?: string;
  readonly list?: boolean;
}

const DATE_CHARS = '2026-01-31'.length;
const MAX_FIRST_SEED = 1_000_000_000;

const EXAMPLES = examples(
  'jepsen-lite mutants --only 1,17,30b',
  'jepsen-lite mutants --file my-mutants.json --budget 5m',
  'jepsen-lite mutants --no-shrink -w json',
);

export function addMutantsCommand(program: Command): void {
  program
    .command('mutants')
    .description('plant known bugs, one at a time, and verify that the checks find each')
    .option('--only <ids>', 'ids of the bugs to plant, separated by commas')
    .option('--file <file>', 'file with your own bugs, as a JSON array')
    .option('--budget <duration>', 'CPU time for finding each bug', '5m')
    .option('--time <duration>', 'how long faults occur in each run, in simulated time', '10s')
    .option('--first-seed <number>', 'the seed to begin with', '1')
    .option('--shrink <duration>', 'CPU time for shrinking a run that reveals a bug', '30s')
    .option('--no-shrink', 'do not shrink these runs')
    .option('--table <file>', 'write the results as a Markdown page')
    .option('--list', 'list the bugs without running anything')
    .addHelpText(
      'after',
      `
A bug is { id, breaks, file, text, replacement }: "text" occurs exactly once in a file of the build,
such as src/raft/quorum.js, and is replaced in memory; the build on disk stays as it is. A violation
counts only if the same seed passes without the bug.

Exit codes: 0 all were found; 1 some were not; 2 bad usage; 3 it was interrupted.
${EXAMPLES}`,
    )
    .action(async (flags: MutantFlags, command: Command) => {
      const format = formatOf(command);
      const chosen = await chosenMutants(flags.file, flags.only);
      await checkPlanting(chosen);
      if (flags.list === true) {
        for (const mutant of chosen) printListed(mutant, format === 'json');
      } else {
        await runAll(chosen, flags, format === 'json');
      }
    });
}

function printListed(mutant: Mutant, asJson: boolean): void {
  if (asJson) printJson(mutant);
  else printText(`${mutant.id}  ${mutant.file}: ${mutant.breaks}`);
}

async function runAll(
  mutants: readonly Mutant[],
  flags: MutantFlags,
  asJson: boolean,
): Promise<void> {
  prepareFile('--table', flags.table);
  using interruption = new Interruption();
  const progress = startProgress();
  const results: MutantResult[] = [];
  // Its plan needs the workloads, which load a whole node. `--list` does without them.
  const { MutantRunner } = await import('../../mutants/runner.ts');
  const runner = new MutantRunner({
    budgetMs: durationOption('--budget', flags.budget),
    shrinkMs: typeof flags.shrink === 'string' ? durationOption('--shrink', flags.shrink) : 0,
    faultsMs: durationOption('--time', flags.time),
    firstSeed: numberUpTo('--first-seed', flags.firstSeed, MAX_FIRST_SEED),
    onRun: ({ id }, seeds) => progress.update(() => `planted bug ${id}, ${seeds} seeds`),
  });
  try {
    for (const mutant of mutants) {
      const result = await interruption.unlessInterrupted(runner.run(mutant));
      if (result === undefined) break;
      results.push(result);
      if (asJson) printJson({ type: 'mutant', ...result });
      else printText(resultLine(result));
    }
  } finally {
    runner.end();
  }
  const summary = summaryOf(results);
  if (flags.table !== undefined) await writeTable(flags.table, results);
  progress.end(`${results.length} of ${mutants.length} planted bugs done`);
  if (asJson) printJson({ type: 'summary', ...summary });
  else printText(summaryLine(summary));
  const good = results.length < mutants.length ? 'unknown' : 'passed';
  endWith(summary.survived > 0 ? 'violation' : good);
}

async function writeTable(path: string, results: readonly MutantResult[]): Promise<void> {
  const all = cpus();
  const kind = all[0]?.model ?? 'an unknown kind';
  const text = resultsPage(results, {
    date: new Date().toISOString().slice(0, DATE_CHARS),
    machine: `${all.length} cores of ${kind}, Node ${process.version}`,
    command: ['jepsen-lite', ...process.argv.slice(2)].join(' '),
  });
  await writeText(path, text);
}
