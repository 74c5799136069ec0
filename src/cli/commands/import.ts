/** The command import: puts the keys from a file. */
import { createReadStream } from 'node:fs';
import { access, constants, stat } from 'node:fs/promises';
import type { Command } from 'commander';
import { durationOption, ttlOption, numberOption, withClient } from '../context.ts';
import { EXIT, ExitError, errorLine, exitCodeOf, usageError } from '../exit.ts';
import { examples } from '../help.ts';
import { retryingPut, progressLine, putRecords, type ImportTotals } from '../import/put-records.ts';
import type { ImportRecord } from '../import/record.ts';
import { printJson } from '../output.ts';
import { startProgress, type Progress } from '../progress.ts';

interface ImportFlags {
  readonly prefix: string;
  readonly concurrency: string;
  readonly ttl?: string;
  readonly wait: string;
  readonly encoding?: string;
  readonly quotes?: string;
}

export function addImportCommand(program: Command): void {
  program
    .command('import <file>')
    .description('put every record of a file ("-" for stdin): lines, CSV, TSV or JSON')
    .option('--prefix <text>', 'prepend this to every key', '')
    .option('--concurrency <count>', 'maximum number of puts in flight', '256')
    .option('--ttl <duration>', 'TTL of all keys, overriding those in the file')
    .option('--wait <duration>', 'how long to retry while the cluster is unavailable', '1m')
    .option('--encoding <name>', 'how the text is encoded, if it is not UTF-8 or UTF-16')
    .option(
      '--quotes <what>',
      'remove: strip the quotes around cells; keep: read each TSV line literally',
    )
    .addHelpText(
      'after',
      `
A file has lines of "key TAB value", a JSON object with "key" and "value" on each line, one JSON
array of them, or a table as spreadsheets save it (CSV or TSV). Begin a table with a header line
that names the columns key and value, and ttlMs for a TTL in milliseconds. Other columns and fields
are left out, with a warning.

Every put is retried across a change of leader. The last line gives the number of acknowledged puts;
the exit code is 0 only if all were acknowledged. Otherwise run the import again: it puts the same
keys once more.
${examples(
  "dpkg-query -W -f '${Package}\\t${Version}\\n' | holdfast import - --prefix packages/",
  `echo '{"key":"flags/new-ui","value":{"on":true}}' | holdfast import -`,
  'holdfast import config.csv --encoding windows-1252',
)}`,
    )
    .action(async (file: string, flags: ImportFlags, command: Command) => {
      const concurrency = numberOption('--concurrency', flags.concurrency);
      const ttl = flags.ttl === undefined ? undefined : ttlOption(flags.ttl);
      const waitMs = durationOption('--wait', flags.wait);
      const { encoding, prefix } = flags;
      const quotes = quotesOption(flags.quotes);
      const input = await openInput(file);
      // Imported lazily, since only an import needs the CSV parser.
      const { readRecords } = await import('../import/index.ts');
      const records = readRecords(input, {
        onWarning: (text) => process.stderr.write(`${text}\n`),
        ...(encoding === undefined ? {} : { encoding }),
        ...(quotes === undefined ? {} : { quotes }),
      });
      await withClient(
        command,
        async ({ client, options: { format } }) => {
          const started = performance.now();
          const progress = startProgress();
          const put = ({ key, value, ttlMs }: ImportRecord): Promise<unknown> => {
            const lasts = ttl ?? ttlMs;
            const options = lasts === undefined ? {} : { ttl: `${lasts}ms` };
            return client.registry.put(prefixed(prefix, key), value, options);
          };
          const retrying = retryingPut(put, waitMs);
          const totals = await putRecords(records, concurrency, retrying, progress, started);
          finishImport(totals, progress, started, format === 'json');
        },
        { exactlyOnce: true },
      );
    });
}

function quotesOption(text: string | undefined): 'remove' | 'keep' | undefined {
  if (text === undefined || text === 'remove' || text === 'keep') return text;
  throw usageError(`--quotes takes remove or keep, not '${text}'`);
}

function prefixed(prefix: string, key: Uint8Array | string): Uint8Array | string {
  return typeof key === 'string' ? prefix + key : Buffer.concat([Buffer.from(prefix), key]);
}

async function openInput(file: string): Promise<AsyncIterable<Buffer>> {
  if (file === '-') return process.stdin;
  try {
    await access(file, constants.R_OK);
    if ((await stat(file)).isDirectory()) throw new Error('a directory');
  } catch {
    throw usageError(`cannot read '${file}': give a file that exists, or - for stdin`);
  }
  return createReadStream(file);
}

function finishImport(
  totals: ImportTotals,
  progress: Progress,
  started: number,
  json: boolean,
): void {
  progress.end(progressLine(totals, started));
  if (json) {
    const { acknowledged, failed, bad } = totals;
    printJson({ acknowledged, failed, bad, ms: Math.round(performance.now() - started) });
  }
  if (totals.firstError === undefined) return;
  const code = totals.failed === 0 ? EXIT.usage : exitCodeOf(totals.firstError);
  const share = totals.acknowledged + totals.failed === 0 ? 'nothing' : 'not everything';
  const extent = totals.stopped ? 'the import stopped' : `${share} was imported`;
  const remedy = 'correct the cause and run it again, which puts all records anew';
  throw new ExitError(code, `${extent}: ${remedy}; first error: ${errorLine(totals.firstError)}`);
}
