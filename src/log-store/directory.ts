/** Creates directories and file names so that they survive a crash. */
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, resolve } from 'node:path';
import { HoldfastError, lacksDirectorySync, messageOf, unlessThrows } from '../base/index.ts';
import { renameSync } from '../system/rename.ts';
import { isFull } from './errors.ts';

/** The error for a path that a store cannot use. */
export function dataDirectoryError(path: string, error: unknown): HoldfastError {
  if (isFull(error)) {
    const text = `no space left to write ${path} (${messageOf(error)}): free space, then try again`;
    return new HoldfastError('disk-full', text, { cause: error });
  }
  return new HoldfastError(
    'data-directory',
    `cannot use ${path} (${messageOf(error)}); choose a readable, writable path`,
    { cause: error },
  );
}

/** Lists a folder. One that is missing or unreadable counts as empty. */
export function namesIn(folder: string): string[] {
  return unlessThrows(() => readdirSync(folder)) ?? [];
}

/** Syncs a directory, which makes the names in it durable. */
export function syncDirectory(path: string): void {
  const directory = openSync(path, 'r');
  try {
    fsyncSync(directory);
  } catch (error) {
    if (!lacksDirectorySync(error)) throw error;
  } finally {
    closeSync(directory);
  }
}

/** Writes a small file atomically and durably, by way of `FILE.new`. */
export function replaceFile(path: string, text: string, mode = 0o600): void {
  try {
    const file = openSync(`${path}.new`, 'w', mode);
    try {
      writeFileSync(file, text);
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    renameSync(`${path}.new`, path);
    syncDirectory(dirname(path));
  } catch (error) {
    throw dataDirectoryError(dirname(path), error);
  }
}

/** Creates a directory and its parents, durably. Throws `data-directory` when that fails. */
export function makeDirectory(path: string): void {
  try {
    makeMissingDirectories(path);
  } catch (error) {
    throw dataDirectoryError(path, error);
  }
}

/**
 * Like `makeDirectory`, but throws the system's error. Creates one directory at a time, because
 * Node's recursive mkdir never returns where ENOENT means "not allowed", as under /proc.
 */
export function makeMissingDirectories(path: string): void {
  const whole = resolve(path);
  if (existsSync(whole) && statSync(whole).isDirectory()) return syncIfEmpty(whole);
  const parent = dirname(whole);
  if (parent !== whole) makeMissingDirectories(parent);
  try {
    mkdirSync(whole, { mode: 0o700 });
  } catch (error) {
    // Another node that starts at the same time may have created the directory.
    if (!(existsSync(whole) && statSync(whole).isDirectory())) throw error;
  }
  syncDirectory(parent);
}

/** Syncs the parent of an empty directory: its creator may have been killed before doing so. */
function syncIfEmpty(path: string): void {
  try {
    if (readdirSync(path).length === 0) syncDirectory(dirname(path));
  } catch (error) {
    // No sync is needed: this process cannot have created a directory in a parent that it may not
    // read or write.
    if (!['EACCES', 'EPERM', 'EROFS'].includes(Object(error).code)) throw error;
  }
}
