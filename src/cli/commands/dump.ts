/** The command dump: prints the log of a stopped node. */
import { resolve } from 'node:path';
import type { Command } from 'commander';
import { HoldfastError, printableJson } from '../../base/index.ts';
import type { Entry, LogDump } from '../../log-store/index.ts';
import { viewDirectory } from '../../stores/directory-view.ts';
import { globalFormat, type HoldfastCommand } from '../context.ts';
import { printLine, writeOut } from '../output.ts';
import { loadDriver } from '../store-choice.ts';
import { layoutOf, printList } from '../streams/print-list.ts';

const ENTRIES = layoutOf<Entry>(['index', 'term', 'time', 'type', 'bytes'], (entry) => [
  entry.index,
  entry.term,
  Math.round(entry.time),
  entry.type,
  entry.data.length,
]);

export function addDumpCommand(program: HoldfastCommand): void {
  program
    .command('dump')
    .description("print a stopped node's log, without changing its data")
    .requiredOption('--data <directory>', "the stopped node's data directory")
    .notes(`
Prints the store's id, the term, the vote and the snapshot, and then a line for each entry: its
index, term, cluster time, type and size in bytes. With -w json, entries also have their data, in
base64. The last entries may not be committed.`)
    .examples('holdfast dump --data data/a', 'holdfast dump --data data/a -w json')
    .configureHelp({ showGlobalOptions: false })
    .action(async ({ data }: { readonly data: string }, command: Command) => {
      const format = globalFormat(command);
      const dump = await dumpDirectory(data);
      if (format === 'json') return await printAsJson(dump);
      printHeading(dump);
      await printList(format, dump.entries, ENTRIES);
    });
}

async function dumpDirectory(data: string): Promise<LogDump> {
  const { remembered, inside } = viewDirectory(resolve(data));
  const store = remembered ?? inside[0];
  if (store === undefined) throw cannotDump(`'${data}' holds no store: check --data`);
  if (store.path === undefined) {
    throw cannotDump(`'${data}' has a store that only its program can open: call dumpLog there`);
  }
  if (remembered === undefined && inside.length > 1) {
    const found = `'${data}' holds two stores, since change-store was interrupted`;
    throw cannotDump(`${found}: run \`holdfast change-store\` again`);
  }
  const storeAt = await loadDriver(store.kind);
  const { dumpLog } = await import('../../log-store/dump-log.ts');
  return await dumpLog(storeAt(store.path));
}

function cannotDump(text: string): HoldfastError {
  return new HoldfastError('data-directory', text);
}

function printHeading({ storeId, metadata, snapshot }: LogDump): void {
  printLine(`store: ${storeId}`);
  printLine(`term: ${metadata.term}`);
  printLine(`vote: ${metadata.votedFor?.trim() ?? 'none'}`);
  if (snapshot === undefined) return printLine('snapshot: none');
  const { index, term, membership } = snapshot;
  printLine(`snapshot: index ${index}, term ${term}, voters ${membership.voters.join(', ')}`);
}

/** Prints one object, in parts: a whole log may exceed the longest possible string. */
async function printAsJson({ storeId, metadata, snapshot, entries }: LogDump): Promise<void> {
  const { term, votedFor = null } = metadata;
  await writeOut(`{"storeId":${json(storeId)},"metadata":${json({ term, votedFor })}`);
  await writeOut(`,"snapshot":${json(snapshot)},"entries":[`);
  for (const [position, entry] of entries.entries()) {
    await writeOut(`${position === 0 ? '' : ','}${json(entryJson(entry))}`);
  }
  await writeOut(']}\n');
}

function json(value: unknown): string {
  return printableJson(JSON.stringify(value ?? null));
}

function entryJson({ index, term, time, type, data }: Entry): object {
  return { index, term, time, type, data: Buffer.from(data).toString('base64') };
}
