/**
 * Moves the data of a directory to another built-in store, all or nothing. The copy is made and
 * verified in a folder of its own, and appears in the directory by a rename. Only then is the old
 * store removed. So a kill leaves the old store, the new one, or both with the same data.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, statfsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { HoldfastError, invariant, MIB } from '../base/index.ts';
import {
  isPartOfStore,
  STORE_NAMES,
  storeKindsIn,
  type DurableKind,
} from '../log-store/data-directory.ts';
import { makeDirectory, syncDirectory } from '../log-store/directory.ts';
import { copyWhileOpen } from '../log-store/fill/copy-store.ts';
import { markOf } from '../log-store/fill/incomplete.ts';
import type { LogStore } from '../log-store/index.ts';
import { whileLocked, type StillLocked } from '../log-store/lock/data-lock.ts';
import { isMovedLink, leaveMovedLink, removeMovedLink } from '../log-store/moved-link.ts';
import { markedKind } from '../log-store/store-directory.ts';
import type { StoreLocation } from '../log-store/store-location.ts';
import { renameSync } from '../system/rename.ts';
import { storeAt } from './built-in.ts';
import { describeStore, isSameStore, locationIn, viewDirectory } from './directory-view.ts';
import { readRecord, writeRecord } from './store-record.ts';

/** The folder in the data directory to which the old store is moved before it is deleted. */
const FORMER = 'former-store';
/** The folder in the data directory in which the new store is filled. */
const CHANGING = 'changing-store';

/** A store needs some space beyond its data, for pages, indexes and its write-ahead log. */
const SPACE = { factor: 1.1, extraBytes: MIB };

interface Move {
  readonly data: string;
  readonly to: DurableKind;
  /** Gets a line such as `copied 3 of 20 MB`, after each part. */
  readonly onProgress: (line: string) => void;
  readonly warn: (line: string) => void;
}

type LockedMove = Move & { readonly stillLocked: StillLocked };
type AfterCopy = () => Promise<void>;

/**
 * Makes a store of the kind `to` the directory's only one, and finishes an interrupted move on the
 * way. Resolves to the store that the data have left; undefined if they were in place.
 * @throws HoldfastError `data-in-use`, `disk-full`, `data-directory`, and the errors of the stores
 */
export function moveStore(move: Move, held?: StillLocked): Promise<StoreLocation | undefined> {
  return withDirectoryLock(move.data, held, (stillLocked) => moveLocked({ ...move, stillLocked }));
}

/** @param held the directory's lock, if the caller has it already */
export function withDirectoryLock<T>(
  data: string,
  held: StillLocked | undefined,
  work: (stillLocked: StillLocked) => Promise<T>,
): Promise<T> {
  if (held !== undefined) return work(held);
  // A directory that is a store itself gets this very lock when the store is opened.
  return markedKind(data) === undefined ? whileLocked(data, work) : work(() => undefined);
}

/** Deletes what an interrupted move has left beside the directory's only store. */
export async function cleanUpAfterMove(data: string, held?: StillLocked): Promise<void> {
  if (![FORMER, CHANGING].some((name) => existsSync(join(data, name)))) return;
  await withDirectoryLock(data, held, () => removeRemains(data));
}

async function moveLocked(move: LockedMove): Promise<StoreLocation | undefined> {
  const { data, to } = move;
  await removeRemains(data);
  const { inside, remembered, record } = viewDirectory(data);
  if (remembered?.path !== undefined) return await moveIn(remembered, inside, move);
  const chosen = inside.find(({ kind }) => kind === record.kind);
  const kept = chosen ?? inside.find(({ kind }) => kind === to) ?? inside[0];
  if (kept === undefined) return undefined;
  const others = inside.filter((one) => one !== kept);
  for (const other of others) {
    const remedy = await copyWhileOpen(await storeAt(other), await storeAt(kept));
    if (remedy === undefined) await remove(other, move);
    // A process of 0.6.0 that takes over after a move creates an empty file store.
    else if (chosen !== undefined) setAside(other, move);
    else throw differentData([other, kept], data, remedy);
  }
  if (kept.kind === to) return chosen ? undefined : others[0];
  await copyStore(await storeAt(kept), move);
  invariant(storeKindsIn(data).includes(to), 'the new store is in place', to);
  // `holdfast serve` of release 0.8.0 has left no record.
  if (record.kind !== undefined) writeRecord(data, { movedFrom: kept, ...record, kind: to });
  await remove(kept, move);
  return kept;
}

/**
 * Moves the data from a path that a program chose. That store is marked and not deleted, since a
 * program that is rolled back would create an empty one there.
 */
async function moveIn(
  source: StoreLocation,
  unused: readonly StoreLocation[],
  move: LockedMove,
): Promise<StoreLocation> {
  const { data, to } = move;
  if (unused.some((one) => isSameStore(one, source)))
    throw differentData(unused, data, 'choose one');
  for (const store of unused) setAside(store, move);
  const old = await storeAt(source);
  const moved = { movedFrom: source, kind: to };
  writeRecord(data, { ...moved, store: source });
  await copyStore(old, move, async () => {
    writeRecord(data, moved);
    await old.storeMetadata(markOf('copy'));
  });
  return source;
}

/** Moves a store that does not have the directory's data into a folder. Nothing deletes that. */
function setAside(store: StoreLocation, { data, warn }: Move): void {
  const folder = mkdtempSync(join(data, 'unused-store-'));
  const names = readdirSync(data).filter((name) => isPartOfStore(name, store.kind));
  moveFiles(names, store.kind, data, folder);
  warn(`${describeStore(store)} was not in use, and is now in ${folder}`);
}

function differentData(
  stores: readonly StoreLocation[],
  data: string,
  remedy: string,
): HoldfastError {
  const kinds = stores.map(({ kind }) => kind);
  const text = `'${data}' holds a ${kinds.join(' and a ')} store with different data`;
  const files = kinds.map((kind) => `${kind}: ${STORE_NAMES[kind]}*`);
  const how = `To keep one store, move the other out of the directory (${files.join(', ')})`;
  return new HoldfastError('data-directory', `${text}: ${remedy}. ${how}`);
}

/**
 * Copies the old store into a new one, which appears in the data directory atomically. Until then
 * the old store stays open, since running nodes respect only the store's own lock.
 */
async function copyStore(old: LogStore, move: LockedMove, afterCopy?: AfterCopy): Promise<void> {
  const { data, to, stillLocked, onProgress } = move;
  const temporary = join(data, CHANGING);
  let totalBytes = 0;
  let copiedBytes = 0;
  try {
    await copyWhileOpen(old, await storeAt(locationIn(temporary, to)), {
      before(bytes) {
        totalBytes = bytes;
        checkSpace(data, bytes);
        makeDirectory(temporary);
      },
      progress(bytes) {
        copiedBytes += bytes;
        onProgress(`copied ${inMegabytes(copiedBytes)} of ${inMegabytes(totalBytes)} MB`);
      },
      async after() {
        removeMovedLink(locationIn(data, to).path);
        moveFiles(readdirSync(temporary), to, temporary, data, stillLocked);
        await afterCopy?.();
      },
    });
  } catch (error) {
    if (error instanceof HoldfastError && error.code === 'corrupt-data')
      error.message += `. The directory keeps its ${old.kind} store, and the copy was removed`;
    throw error;
  } finally {
    await removeRemains(data);
  }
}

/** Moves the file that shows a store's kind last, so that a part is never taken for the whole. */
function moveFiles(
  names: readonly string[],
  kind: DurableKind,
  from: string,
  to: string,
  stillLocked?: StillLocked,
): void {
  const others = names.filter((name) => name !== STORE_NAMES[kind]);
  for (const step of [others, [STORE_NAMES[kind]]]) {
    stillLocked?.();
    for (const name of step) renameSync(join(from, name), join(to, name));
    syncDirectory(to);
  }
}

function checkSpace(data: string, contentBytes: number): void {
  const neededBytes = contentBytes * SPACE.factor + SPACE.extraBytes;
  const freeBytes = freeBytesIn(data);
  if (freeBytes >= neededBytes) return;
  const need = `the copy needs ${inMegabytes(neededBytes)} MB in ${data}`;
  const free = `${inMegabytes(freeBytes)} MB are free`;
  throw new HoldfastError('disk-full', `${need}, and ${free}: free space, then try again`);
}

/** Some file systems do not report their size. A copy that fills them fails safely too. */
function freeBytesIn(directory: string): number {
  try {
    const { blocks, bavail, bsize } = statfsSync(directory);
    return blocks === 0 ? Infinity : bavail * bsize;
  } catch {
    return Infinity;
  }
}

function inMegabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}

/**
 * Removes a store. The file that identifies its kind is moved away first, so that a partly deleted
 * store is never mistaken for the one to keep.
 */
async function remove(store: StoreLocation, { data, stillLocked }: LockedMove): Promise<void> {
  const { kind, path } = store;
  stillLocked();
  if (path === data) return await (await storeAt(store)).destroy();
  const temporary = join(data, FORMER);
  mkdirSync(temporary, { mode: 0o700 });
  const isOfService = readRecord(data).kind !== undefined;
  renameSync(path, join(temporary, STORE_NAMES[kind]));
  if (isOfService) leaveMovedLink(path);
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
      for (const path of names.map((name) => join(data, name))) {
        if (!isMovedLink(path)) await rm(path, { force: true });
      }
    }
    await rm(folder, { recursive: true, force: true });
  }
}
