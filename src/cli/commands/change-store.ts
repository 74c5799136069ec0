/** The command change-store: moves the data of a stopped node to another kind of store. */
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import { HoldfastError, invariant } from '../../base/index.ts';
import { renameSync } from '../../system/rename.ts';
import { isPartOfStore } from '../../log-store/data-directory.ts';
import { syncDirectory } from '../../log-store/directory.ts';
import type { LogStore } from '../../log-store/index.ts';
import { globalFormat } from '../context.ts';
import { whileLocked, type StillLocked } from '../data-lock.ts';
import { examples } from '../help.ts';
import { printResult } from '../output.ts';
import {
  createStore,
  durableKind,
  STORE_NAMES,
  storeIn,
  storeKindsIn,
  type DurableKind,
} from '../store-choice.ts';

/** The folder in the data directory to which the old store is moved before it is deleted. */
const FORMER = 'former-store';
/** The folder in the data directory in which the new store is filled. */
const CHANGING = 'changing-store';

interface ChangeStoreFlags {
  readonly data: string;
  readonly to: string;
}

export function addChangeStoreCommand(program: Command): void {
  program
    .command('change-store')
    .description("move a stopped node's data to another kind of store")
    .requiredOption('--data <directory>', "the stopped node's data directory")
    .requiredOption('--to <kind>', 'the new kind: sqlite, level or file')
    .addHelpText(
      'after',
      `
The node stays the same member of its cluster. Afterwards start it with --store and the new kind, or
without --store. The old store is removed once the new one has been compared with it. If the command
is interrupted, repeat it: no node starts on a part of the data.
${examples('holdfast change-store --data data/a --to file')}`,
    )
    .configureHelp({ showGlobalOptions: false })
    .action(async (flags: ChangeStoreFlags, command: Command) => {
      const format = globalFormat(command);
      const to = durableKind(flags.to, flags.data);
      const from = await changeStore(flags, to);
      printResult(
        format,
        { data: flags.data, from, to },
        `${flags.data}: moved from ${from} to ${to}`,
      );
    });
}

/** Converts the store while the data directory is locked, and returns the store's former kind. */
async function changeStore({ data: shown }: ChangeStoreFlags, to: DurableKind) {
  const data = resolve(shown);
  if (storeKindsIn(data).length === 0)
    throw nothingToMove(`'${shown}' holds no store (check --data)`);
  return await whileLocked(data, (stillLocked) => changeLocked(data, shown, to, stillLocked));
}

function nothingToMove(why: string): HoldfastError {
  return new HoldfastError('data-directory', `${why}: nothing was changed`);
}

async function changeLocked(
  data: string,
  shown: string,
  to: DurableKind,
  stillLocked: StillLocked,
): Promise<DurableKind> {
  await removeRemains(data);
  const kinds = storeKindsIn(data);
  const from = kinds.find((kind) => kind !== to);
  if (from === undefined) throw nothingToMove(`'${shown}' holds a ${to} store already`);
  const old = await storeIn(from, data);
  if (kinds.includes(to)) await checkSame(old, await storeIn(to, data), shown);
  else await copyStore(old, to, data, stillLocked);
  invariant(storeKindsIn(data).includes(to), 'the new store is in place', to);
  stillLocked();
  await discard(from, data);
  return from;
}

/**
 * Checks that the new store is a copy of the old one. Both remain if an earlier run was interrupted
 * before it removed the old one. A node does not start on such a directory.
 */
async function checkSame(old: LogStore, next: LogStore, shown: string): Promise<void> {
  const { copyWhileOpen } = await import('../../log-store/fill/copy-store.ts');
  const remedy = await copyWhileOpen(old, next);
  if (remedy === undefined) return;
  const text = `'${shown}' holds a ${old.kind} and a ${next.kind} store with different data`;
  const files = [old, next].map(({ kind }) => `${kind}: ${STORE_NAMES[kind as DurableKind]}*`);
  const how = `To keep one store, move the other out of the directory (${files.join(', ')})`;
  throw new HoldfastError('data-directory', `${text}: ${remedy}. ${how}`);
}

/**
 * Copies the old store into a new one, which appears in the data directory atomically. Until then
 * the old store stays open, since nodes of release 0.2.0 respect only the store's own lock.
 */
async function copyStore(
  old: LogStore,
  to: DurableKind,
  data: string,
  stillLocked: StillLocked,
): Promise<void> {
  const { copyWhileOpen } = await import('../../log-store/fill/copy-store.ts');
  const temporary = join(data, CHANGING);
  try {
    await copyWhileOpen(old, await createStore(to, temporary), () => {
      // Move the file that identifies the kind of store last, so that a partly moved store is never
      // taken for a complete one.
      const names = readdirSync(temporary).filter((name) => name !== STORE_NAMES[to]);
      stillLocked();
      for (const name of names) renameSync(join(temporary, name), join(data, name));
      syncDirectory(data);
      stillLocked();
      renameSync(join(temporary, STORE_NAMES[to]), join(data, STORE_NAMES[to]));
      syncDirectory(data);
    });
  } catch (error) {
    if (error instanceof HoldfastError && error.code === 'corrupt-data')
      error.message += `. The directory keeps its ${old.kind} store, and the copy was removed`;
    throw error;
  } finally {
    await removeRemains(data);
  }
}

/**
 * Removes a store. The file that identifies its kind is moved away first, so that a partly deleted
 * store is never mistaken for the one to keep.
 */
async function discard(kind: DurableKind, data: string): Promise<void> {
  const temporary = join(data, FORMER);
  mkdirSync(temporary, { mode: 0o700 });
  renameSync(join(data, STORE_NAMES[kind]), join(temporary, STORE_NAMES[kind]));
  syncDirectory(data);
  await removeRemains(data);
}

/**
 * Deletes the folders of this run or of an interrupted one. That is safe: the old store is moved to
 * its folder only once the new one is in place. An SQLite database in either folder may have left
 * its other files in the data directory. They go first, since the database identifies them.
 */
async function removeRemains(data: string): Promise<void> {
  for (const folder of [join(data, FORMER), join(data, CHANGING)]) {
    if (existsSync(join(folder, STORE_NAMES.sqlite)) && !storeKindsIn(data).includes('sqlite')) {
      const names = readdirSync(data).filter((name) => isPartOfStore(name, 'sqlite'));
      for (const name of names) await rm(join(data, name), { force: true });
    }
    await rm(folder, { recursive: true, force: true });
  }
}
