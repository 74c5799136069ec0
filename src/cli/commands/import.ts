/** The command import: checks a whole file, and then puts its keys. */
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import type { Command } from 'commander';
import {
  durationOption,
  ttlOption,
  numberOption,
  withClient,
  type HoldfastCommand,
} from '../context.ts';
import { ExitError, errorLine, exitCodeOf, usageError } from '../exit.ts';
import type { ImportTotals } from '../import/put-records.ts';
import type { RecordList } from '../import/record-list.ts';
import { printJson } from '../output.ts';
import { startProgress, type Progress } from '../streams/progress.ts';
import { choiceOption } from '../option-values.ts';

const FORMATS = ['json', 'jsonl', 'csv', 'tsv', 'consul', 'etcd'] as const;

interface ImportFlags {
  readonly prefix: string;
  readonly concurrency: string;
  readonly ttl?: string;
  readonly wait: string;
  readonly format?: string;
  readonly encoding?: string;
  readonly quotes?: string;
}

export function addImportCommand(program: HoldfastCommand): void {
  program
    .command('import <file>')
    .description('put every record of a file ("-" for stdin): lines, CSV, TSV or JSON')
    .option('--prefix <text>', 'prepend this to every key', '')
    .option('--concurrency <count>', 'maximum number of puts in flight', '2000')
    .option('--ttl <duration>', 'TTL of all keys, overriding those in the file')
    .option('--wait <duration>', 'how long to retry while the cluster is unavailable', '1m')
    .option('--format <format>', `${FORMATS.join(', ')}; by default the content decides`)
    .option('--encoding <name>', 'how the text is encoded, if it is not UTF-8 or UTF-16')
    .option(
      '--quotes <what>',
      'for TSV without a header. remove: strip the quotes around cells; keep: read lines literally',
    )
    .notes(`
A file has JSON objects with "key" and "value", a table (CSV or TSV) whose header line names the
columns key and value, or lines of "key TAB value". The field or column ttlMs has a TTL in
milliseconds.

The whole file is checked first: if a line has a fault, nothing is stored. The keys are then put in
transactions, which are retried across a change of leader. If the cluster stops the import midway,
correct the cause and run it again: it puts the same keys once more.`)
    .examples(
      "dpkg-query -W -f '${Package}\\t${Version}\\n' | holdfast import - --prefix packages/",
      `echo '{"key":"flags/new-ui","value":{"on":true}}' | holdfast import -`,
      'holdfast import config.csv --encoding windows-1252',
      'holdfast import settings.json --format consul',
    )
    .action(runImport);
}

async function runImport(file: string, flags: ImportFlags, command: Command): Promise<void> {
  const concurrency = numberOption('--concurrency', flags.concurrency);
  const waitMs = durationOption('--wait', flags.wait);
  const progress = startProgress();
  const list = await readInput(file, flags, progress);
  for (const note of list.notes) process.stderr.write(`${note}\n`);
  const { putRecords } = await import('../import/put-records.ts');
  await withClient(
    command,
    async ({ client, format }) => {
      const started = performance.now();
      const totals = await putRecords(client.registry, list, {
        concurrency,
        waitMs,
        onProgress: (count, total) => progress.update(() => `${count} of ${total} acknowledged`),
      });
      finishImport(totals, progress, performance.now() - started, format === 'json');
    },
    { exactlyOnce: true },
  );
}

async function readInput(
  file: string,
  flags: ImportFlags,
  progress: Progress,
): Promise<RecordList> {
  const { format, quotes } = flags;
  const options = {
    prefix: flags.prefix,
    ttlMs: flags.ttl === undefined ? undefined : ttlOption(flags.ttl),
    format: format === undefined ? format : choiceOption('--format', FORMATS, format),
    quotes: quotes === undefined ? quotes : choiceOption('--quotes', ['remove', 'keep'], quotes),
    onProgress: (count: number) => progress.update(() => `${count} records checked`),
  };
  const input = await buffer(file === '-' ? process.stdin : createReadStream(file)).catch(() => {
    throw usageError(`cannot read '${file}': give a file that exists, or - for stdin`);
  });
  // Imported lazily, since only an import needs the CSV parser.
  const { readRecords } = await import('../import/index.ts');
  const { toUtf8 } = await import('../import/input-text.ts');
  try {
    return readRecords(await toUtf8(input, flags.encoding), options);
  } finally {
    progress.clear();
  }
}

function finishImport(totals: ImportTotals, progress: Progress, ms: number, json: boolean): void {
  const { acknowledged, failed, error } = totals;
  const rate = Math.round((acknowledged * 1000) / Math.max(ms, 1));
  const rest = failed === 0 ? '' : `, ${failed} not imported`;
  progress.end(`${acknowledged} acknowledged in ${(ms / 1000).toFixed(1)} s (${rate}/s)${rest}`);
  // An input with a bad record is rejected before this point.
  if (json) printJson({ acknowledged, failed, bad: 0, ms: Math.round(ms) });
  if (error === undefined) return;
  const remedy = 'correct the cause and run it again, which puts all records anew';
  const message = `the import stopped: ${remedy}; first error: ${errorLine(error)}`;
  throw new ExitError(exitCodeOf(error), message);
}
