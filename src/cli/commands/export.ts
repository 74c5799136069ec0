/** The command export: prints many keys, for `import` or for a spreadsheet. */
import type { Command } from 'commander';
import { byteStringToBytes, supports, utf8ToByteString } from '../../base/index.ts';
import { levelIn, newestStatus } from '../status/cluster-status.ts';
import { withClient, type ClientContext, type HoldfastCommand } from '../context.ts';
import { usageError } from '../exit.ts';
import type { ExportedRecord, ExportFormat } from '../export-lines.ts';
import { BACKUP_FORMS } from '../help.ts';
import { writeOut } from '../output.ts';
import { makeStdoutPrivate } from '../streams/standard-streams.ts';
import { choiceOption } from '../option-values.ts';

const EXPORT_FORMATS: readonly ExportFormat[] = ['jsonl', 'tsv', 'csv'];

const OMITTED =
  ' exported, but no jobs, maps, tables, state machines or users: `holdfast snapshot save` has all';

/** At cluster level 1, keys of this form are lock queue entries, which `import` cannot put. */
const LOCK_QUEUE_KEY = /\/[0-9a-f]{16}$/;

/** The keys of a cluster or of a backup. */
interface KeySource {
  readonly records: AsyncIterable<ExportedRecord> | Iterable<ExportedRecord>;
  readonly level: () => Promise<number>;
}

interface ExportFlags {
  readonly format: string;
  readonly backup?: string;
}

function clusterSource({ client, target }: ClientContext, prefix: string): KeySource {
  return {
    records: client.registry.records(prefix === '' ? {} : { prefix }),
    level: async () => levelIn(await newestStatus(target)),
  };
}

async function backupSource(backup: string, prefix: string): Promise<KeySource> {
  const { backupNamed } = await import('../recovery/stored-backups.ts');
  const { imageOf } = await import('../../embed/find-backup.ts');
  const image = await imageOf(await backupNamed(backup));
  function* records(): Generator<ExportedRecord> {
    for (const { key, value, ttlMs } of image.keys(utf8ToByteString(prefix))) {
      const keyBytes = byteStringToBytes(key);
      yield { key: Buffer.from(keyBytes).toString(), keyBytes, value, ttlMs };
    }
  }
  return { records: records(), level: async () => image.level };
}

async function writeExport(source: KeySource, format: ExportFormat): Promise<number> {
  // Imported lazily, since other commands do not need the rules of the formats.
  const { exportHead, exportLine } = await import('../export-lines.ts');
  let count = 0;
  let expiring = 0;
  let level: number | undefined;
  makeStdoutPrivate();
  await writeOut(exportHead(format));
  for await (const record of source.records) {
    if (LOCK_QUEUE_KEY.test(record.key)) {
      level ??= await source.level();
      if (!supports(level, 'reservedQueueKeys')) continue;
    }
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

export function addExportCommand(program: HoldfastCommand): void {
  program
    .command('export [prefix]')
    .description('print every key in a format that `import` reads, as of one revision')
    .option('--format <format>', EXPORT_FORMATS.join(', '), 'jsonl')
    .option('--backup <backup>', 'read the keys from a backup, without a cluster')
    .notes(`
jsonl and csv are lossless: they have the exact bytes of keys and values, and each key's remaining
TTL. tsv has only the text of keys and values.

Only keys are exported: no jobs, maps, tables, state machines, users, sessions or locks. Use
\`holdfast snapshot save\` for a backup.

csv is safe to open in a spreadsheet. Text that it would run or convert, such as =1+1 or 007, gets a
leading apostrophe and the encoding "escaped". \`import\` removes that apostrophe again.
${BACKUP_FORMS}`)
    .examples(
      'holdfast export config/ > config.jsonl',
      'holdfast export --format csv > all.csv',
      'holdfast export orders/ --backup s3://bucket/shop | holdfast import -',
    )
    .action(async (prefix: string = '', flags: ExportFlags, command: Command) => {
      const format = choiceOption('--format', EXPORT_FORMATS, flags.format);
      const write = async (source: KeySource): Promise<void> => {
        const count = await writeExport(source, format);
        if (process.stderr.isTTY) process.stderr.write(`${count} keys${prefix ? '' : OMITTED}\n`);
      };
      if (flags.backup !== undefined) await write(await backupSource(flags.backup, prefix));
      else await withClient(command, (context) => write(clusterSource(context, prefix)));
    });
}
