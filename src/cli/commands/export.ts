/** The command export: prints many keys, for `import` or for a spreadsheet. */
import type { Command } from 'commander';
import { supports } from '../../base/index.ts';
import type { ConnectOptions } from '../../client/index.ts';
import { levelIn, newestStatus } from '../cluster-status.ts';
import { withClient, type ClientContext } from '../context.ts';
import { usageError } from '../exit.ts';
import type { ExportFormat } from '../export-lines.ts';
import { examples } from '../help.ts';
import { writeOut } from '../output.ts';

const EXPORT_FORMATS: readonly ExportFormat[] = ['jsonl', 'tsv', 'csv', 'spreadsheet'];

const OMITTED =
  ' exported, but no jobs, maps, tables, state machines or users: `holdfast snapshot save` has all';

/** At cluster level 1, keys of this form are lock queue entries, which `import` cannot put. */
const LOCK_QUEUE_KEY = /\/[0-9a-f]{16}$/;

/**
 * Returns a predicate for keys that are lock queue entries. It fetches the cluster level once, at
 * the first key that has their form.
 */
function queueKeyTest(target: ConnectOptions): (key: string) => Promise<boolean> {
  let level: number | undefined;
  return async (key) => {
    if (!LOCK_QUEUE_KEY.test(key)) return false;
    level ??= levelIn(await newestStatus(target));
    return !supports(level, 'reservedQueueKeys');
  };
}

async function writeExport(
  { client, target }: ClientContext,
  prefix: string,
  format: ExportFormat,
): Promise<number> {
  // Imported lazily, since it loads the CSV parser, which other commands do not need.
  const { exportHead, exportLine } = await import('../export-lines.ts');
  let count = 0;
  let expiring = 0;
  const range = prefix === '' ? {} : { prefix };
  const isQueueEntry = queueKeyTest(target);
  await writeOut(exportHead(format));
  for await (const record of client.registry.records(range)) {
    if (await isQueueEntry(record.key)) continue;
    const line = exportLine(format, record, count === 0);
    if (line === undefined) {
      throw usageError(`'${record.key}' does not fit in a TSV line: export with --format jsonl`);
    }
    await writeOut(line);
    count++;
    if (record.ttlMs !== undefined) expiring++;
  }
  if (format === 'tsv' && expiring > 0) {
    const lost = `${expiring} of the keys expire, which TSV cannot record`;
    process.stderr.write(`${lost}: export with --format jsonl or csv to keep their TTLs\n`);
  }
  return count;
}

export function addExportCommand(program: Command): void {
  program
    .command('export [prefix]')
    .description('print every key in a format that `import` reads, as of one revision')
    .option('--format <format>', EXPORT_FORMATS.join(', '), 'jsonl')
    .addHelpText(
      'after',
      `
jsonl and csv are lossless: they have the exact bytes of keys and values, and each key's remaining
TTL. tsv has only the text of keys and values.

Only keys are exported: no jobs, maps, tables, state machines, users, sessions or locks. Use
\`holdfast snapshot save\` for a backup.

spreadsheet is CSV in which no cell becomes a formula: text such as =1+1 gets a leading apostrophe.
Use it only to view the data: \`import\` does not remove the apostrophes.
${examples(
  'holdfast export config/ > config.jsonl',
  'holdfast export --format spreadsheet > all.csv',
)}`,
    )
    .action(async (prefix: string | undefined, flags: { format: string }, command: Command) => {
      const format = EXPORT_FORMATS.find((one) => one === flags.format);
      if (format === undefined) {
        throw usageError(`--format takes ${EXPORT_FORMATS.join(', ')}, not '${flags.format}'`);
      }
      await withClient(command, async (context) => {
        const count = await writeExport(context, prefix ?? '', format);
        if (process.stderr.isTTY) process.stderr.write(`${count} keys${prefix ? '' : OMITTED}\n`);
      });
    });
}
