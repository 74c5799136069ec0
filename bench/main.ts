/** `npm run bench`: see `--help`. */
import { writeFile } from 'node:fs/promises';
import { Command } from 'commander';
import { messageOf } from '../src/base/index.ts';
import { ExitError } from '../src/cli/exit.ts';
import { runProgram } from '../src/cli/run-program.ts';
import { earlierBuild } from './earlier-build.ts';
import { describe, environment } from './environment.ts';
import type { Row } from './measure/figures.ts';
import { vetted } from './measure/plausibility.ts';
import { parseOptions, type RawOptions } from './options.ts';
import { runAgainOn, runsOn } from './other-node.ts';
import { measurePackage } from './package.ts';
import { chooseEtcd } from './peers/choose-etcd.ts';
import { h2loadVersion } from './peers/h2load.ts';
import { redisVersion } from './peers/redis.ts';
import { changesSince } from './report/against-earlier.ts';
import { redisTable } from './report/against-redis.ts';
import { comparisonsOf, comparisonTable } from './report/comparisons.ts';
import { featureTable } from './report/features.ts';
import { page, type Results } from './report/page.ts';
import { changeTable, familyTable, goalTable } from './report/table.ts';
import { FAMILIES } from './rows/families.ts';
import type { Bench } from './rows/family.ts';
import { endOnSignals, keepDataUnder } from './workspace.ts';

/** The exit code when all rows were run, but some could not be measured. */
const SOME_FAILED = 1;

function createProgram(): Command {
  return new Command('bench')
    .description(
      'Measures Holdfast on this machine, and compares it with etcd and with the machine itself.',
    )
    .option('--rows <list>', 'the families of rows to run (default: all; see --list)')
    .option('--list', 'print the families')
    .option(
      '--runs <number>',
      'runs of every row, in turns; the table has their medians (default: 5)',
    )
    .option('--time <duration>', 'measured time for every point, like 500ms (default: 3s)')
    .option('--store <list>', 'durable stores to measure: sqlite, level, file (default: all)')
    .option('--in-flight <list>', 'calls in flight to measure, like 1,100,1000')
    .option(
      '--compare <list>',
      'also measure in turns: etcd, redis, bullmq, release (the last one), a version or a commit',
    )
    .option(
      '--etcd <path>',
      'compare with this program or folder (default: the newest that installs)',
    )
    .option('--node <version>', 'install this Node.js, and measure on it')
    .option('--summary', 'only the published comparisons with etcd')
    .option('--quick', 'one short run of fewer points, to check that everything runs')
    .option('--json <file>', 'write every figure of every run')
    .option('--html <file>', 'write one HTML file with tables and plots')
    .option('--profile <directory>', 'write CPU profiles, and measure only Holdfast')
    .option(
      '--data <directory>',
      'the parent directory for data (default: the temporary directory)',
    )
    .addHelpText(
      'after',
      `
Compare only figures of the same run: they change with the machine, and with other programs on it.

Examples:
  npm run bench -- --quick
  npm run bench -- --summary
  npm run bench -- --compare release
  npm run bench -- --rows service --compare redis,release
  npm run bench -- --compare etcd --json results.json --html results.html
  npm run bench -- --rows put,get --store sqlite --runs 3 --time 2s`,
    )
    .action(act);
}

async function act(raw: RawOptions & { readonly list?: boolean }): Promise<void> {
  const names = FAMILIES.map(({ name }) => name);
  const options = parseOptions(raw, names);
  if (raw.list === true) {
    const width = Math.max(...names.map((name) => name.length));
    for (const { name, about } of FAMILIES) console.log(`${name.padEnd(width)}  ${about}`);
    return;
  }
  if (options.node !== undefined && !runsOn(options.node)) {
    const code = await runAgainOn(options.node);
    if (code !== 0) throw new ExitError(code);
    return;
  }
  endOnSignals();
  if (options.dataDirectory !== undefined) keepDataUnder(options.dataDirectory);
  const isCompared = options.etcd && options.profileDirectory === undefined;
  const etcd = isCompared ? chooseEtcd(options.etcdPath) : undefined;
  const earlier = options.earlier === undefined ? undefined : earlierBuild(options.earlier);
  if (options.isPacked) await measurePackage();
  const here = await environment(options.stores, {
    ...(etcd && { etcd: etcd.version, ...h2loadVersion() }),
    ...(options.redis && { redis: redisVersion() }),
  });
  console.log(describe(here));
  const { rows, failures } = await run({ options, etcd, earlier });
  const comparisons = etcd === undefined ? [] : comparisonsOf(rows, etcd.version);
  const againstRedis = redisTable(rows, earlier?.version);
  const tables = [goalTable(rows), comparisonTable(comparisons), againstRedis, featureTable(rows)];
  for (const table of tables) if (table !== '') console.log(table);
  const changes = earlier === undefined ? [] : changesSince(earlier.version, FAMILIES, rows);
  if (earlier !== undefined) console.log(changeTable(earlier.version, changes));
  const { runs, measureMs } = options;
  const results: Results = { environment: here, runs, measureMs, comparisons, rows, failures };
  const { jsonFile, htmlFile } = options;
  if (jsonFile !== undefined) {
    await writeFile(jsonFile, `${JSON.stringify({ ...results, changes }, null, 1)}\n`);
  }
  if (htmlFile !== undefined) await writeFile(htmlFile, page(results));
  if (failures.length > 0) throw new ExitError(SOME_FAILED);
}

async function run(
  setup: Pick<Bench, 'options' | 'etcd' | 'earlier'>,
): Promise<{ readonly rows: Row[]; readonly failures: string[] }> {
  const { options, etcd } = setup;
  const rows: Row[] = [];
  const failures: string[] = [];
  const onFailure = (what: string, error: unknown): void => {
    const why = messageOf(error);
    failures.push(`${what}: ${why}`);
    console.log(`FAILED ${what}: ${why}`);
  };
  for (const family of FAMILIES.filter(({ name }) => options.rows.includes(name))) {
    const measured: Row[] = [];
    try {
      await family.run({ ...setup, onRow: (row) => measured.push(row), onFailure });
    } catch (error) {
      onFailure(family.name, error);
    }
    rows.push(
      ...(etcd === undefined ? measured : vetted(measured, family, etcd.version, onFailure)),
    );
    console.log(familyTable(family, rows));
  }
  return { rows, failures };
}

// A contestant that failed at its start may have left processes, which end with this one.
process.exit(await runProgram(createProgram()));
