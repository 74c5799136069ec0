/**
 * The command map: reads and writes the stored entries of named maps, without opening the maps as a
 * program would.
 */
import type { Command } from 'commander';
import { messageOf } from '../../base/index.ts';
import type { MapDetails } from '../../client/index.ts';
import { type SessionFlag, sessionFlag, withClient, type HoldfastCommand } from '../context.ts';
import { rejected, usageError } from '../exit.ts';
import { printRecord, printResult, writeValue } from '../output.ts';
import { printList, RECORDS, type ListLayout } from '../streams/print-list.ts';
import { readStdin } from '../streams/stdin.ts';
import { addMapWatch } from './map-watch.ts';

const MAPS: ListLayout<MapDetails> = {
  json: (map) => map,
  lines: ({ name, persist, prune, createRevision }) => [
    [name, `persist=${persist}`, `prune=${prune}`, `revision=${createRevision}`],
  ],
  columns: ['name', 'persist', 'prune', 'created'],
  rows: ({ name, persist, prune, createRevision }) => [
    [name, `${persist}`, `${prune}`, createRevision],
  ],
};

function addListAndCreate(map: HoldfastCommand): void {
  map
    .command('list')
    .alias('ls')
    .description('list maps: name, options, and the revision that created them')
    .examples('holdfast map list -w table')
    .clientAction(async ({ client, format }) => {
      await printList(format, await client.registry.maps(), MAPS);
    });

  map
    .command('create <map>')
    .description(
      'create a persistent map, unless it exists already; print OK and its createRevision',
    )
    .option('--prune', 'remove each entry when the session that put it ends')
    .notes(`
Programs create the maps that they open. A non-persistent map exists only while a program has it
open, so this command creates only persistent maps.`)
    .examples('holdfast map create flags', 'holdfast map create workers --prune')
    .clientAction(async ({ client, format }, name: string, flags: { prune?: true }) => {
      const options = { prune: flags.prune === true };
      const { createRevision } = await client.registry.map(name, options);
      printResult(format, { map: name, createRevision }, `OK ${createRevision}`);
    });

  map
    .command('drop <map>')
    .description('remove a map with all its entries, even while programs have it open')
    .examples('holdfast map drop flags')
    .clientAction(async ({ client, format }, name: string) => {
      await client.registry.rawMap(name).drop();
      printResult(format, { map: name, dropped: true }, 'OK');
    });
}

function addGetAndEntries(map: HoldfastCommand): void {
  map
    .command('get <map> <key>')
    .description('print only the value; exit 1 when there is no such key')
    .examples('holdfast map get flags new-checkout')
    .clientAction(async ({ client, format }, name: string, key: string) => {
      const record = await client.registry.rawMap(name).get(key);
      if (record === undefined) {
        throw rejected('not-found', `map '${name}' has no key '${key}'`);
      }
      if (format === 'simple') await writeValue(record.value);
      else printRecord(format, record, '');
    });

  map
    .command('entries <map>')
    .description('print every key and value, in key order, as of one revision')
    .examples('holdfast map entries flags -w table')
    .clientAction(async ({ client, format }, name: string) => {
      await printList(format, client.registry.rawMap(name).records(), RECORDS);
    });
}

/** Rejects a value that is not JSON, since programs parse map values as JSON by default. */
function checkJson(text: string): void {
  try {
    JSON.parse(text);
  } catch (error) {
    const why = messageOf(error);
    throw usageError(`the value is not JSON (${why}); put text in quotes: '"on"', or give --raw`);
  }
}

interface PutFlags extends SessionFlag {
  readonly raw?: true;
}

function addPutAndRemove(map: HoldfastCommand): void {
  map
    .command('put <map> <key> <value>')
    .description('put a JSON value ("-" reads it from stdin), and print OK and the new revision')
    .option('--raw', 'store the value unchanged, even if it is not JSON')
    .option('--session <id>', 'act as this session; maps created with --prune require one')
    .notes(`
Only programs know a map's schema: a program ignores values that do not match its schema.`)
    .examples(
      `holdfast map put flags new-checkout '{"enabled":true}'`,
      'holdfast map put flags banner - < banner.json',
    )
    .action(async (name: string, key: string, given: string, flags: PutFlags, command: Command) => {
      const value = given === '-' ? await readStdin() : given;
      if (flags.raw !== true) checkJson(value.toString());
      await withClient(command, async ({ client, format }) => {
        const record = await client.registry.rawMap(name).put(key, value, sessionFlag(flags));
        printRecord(format, record, `OK ${record.modRevision}`);
      });
    });

  map
    .command('remove <map> <key>')
    .alias('delete')
    .description('remove a key, if it exists')
    .option('--session <id>', 'act as this session')
    .examples('holdfast map remove flags new-checkout')
    .clientAction(async ({ client, format }, name: string, key: string, flags: SessionFlag) => {
      const removed = await client.registry.rawMap(name).remove(key, sessionFlag(flags));
      printResult(format, { map: name, key, removed }, removed ? 'OK' : 'OK (it was not there)');
    });
}

export function addMapCommands(program: HoldfastCommand): void {
  const map = program.command('map').description('manage named maps and their entries');
  addListAndCreate(map);
  addGetAndEntries(map);
  addPutAndRemove(map);
  addMapWatch(map);
}
