/**
 * The marker file that identifies a directory as a store of one kind. It is written before anything
 * else, so a directory with other content is rejected untouched. It also records when the creation
 * is complete: until then nothing was acknowledged.
 */
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { HoldfastError, needsNewerRelease, NewerFormatError } from '../base/index.ts';
import {
  checkStoreKind,
  isServiceFile,
  isSystemFile,
  SERVICE_FILES,
  STORE_MARKER,
} from './data-directory.ts';
import { makeDirectory, replaceFile, dataDirectoryError } from './directory.ts';

const NAME = STORE_MARKER;
/** The file that names the process which uses the directory. */
export const OWNER: string = `${NAME}.owner`;
/** The name of the file that records which writes the store has acknowledged. */
export const ACKNOWLEDGED: string = `${NAME}.acknowledged`;
const NEW_NAME = `${NAME}.new`;

/** What the directory holds: the kind of the store, and the version of its files. */
export interface StoreLayout {
  readonly kind: string;
  readonly version: number;
}

function creating({ kind }: StoreLayout): string {
  return `holdfast log store, ${kind}, being created\n`;
}

function created({ kind, version }: StoreLayout): string {
  return `holdfast log store, ${kind}, layout ${version}\n`;
}

/**
 * What a directory holds. `unfinished` is a store whose creation was interrupted: it never
 * acknowledged a write, so its content may be deleted.
 */
export type DirectoryState = 'absent' | 'unfinished' | 'store';

function reject(path: string, found: string, advice: string): never {
  throw new HoldfastError('data-directory', `${path} ${found}; ${advice}`);
}

/** Checks a directory without changing it. Throws `data-directory` when it has other content. */
export function directoryState(path: string, layout: StoreLayout): DirectoryState {
  let names: string[];
  let text: string | undefined;
  try {
    if (!existsSync(path)) return 'absent';
    names = readdirSync(path).filter(
      (name) =>
        name !== NEW_NAME && !isServiceFile(name) && !name.startsWith(OWNER) && !isSystemFile(name),
    );
    text = names.includes(NAME) ? readFileSync(join(path, NAME), 'utf8') : undefined;
  } catch (error) {
    throw dataDirectoryError(path, error);
  }
  if (names.length === 0) return 'absent';
  switch (text) {
    case created(layout):
      return 'store';
    case creating(layout):
      return 'unfinished';
    case undefined:
      checkStoreKind(path, layout.kind);
      return reject(
        path,
        'contains files that are not a Holdfast store',
        'choose an empty directory',
      );
    default:
      checkLayoutVersion(path, text, layout);
      return reject(path, `is marked "${text.trim()}"`, 'use the store class that wrote it');
  }
}

/** Returns the kind of the complete store that this very directory is, if it is one. */
export function markedKind(path: string): 'file' | 'level' | undefined {
  if (!existsSync(join(path, NAME))) return undefined;
  try {
    const text = readFileSync(join(path, NAME), 'utf8');
    if (text.endsWith('being created\n')) return undefined;
    // Opening it as a file store reports a marker that is damaged.
    return text.startsWith('holdfast log store, level') ? 'level' : 'file';
  } catch (error) {
    throw dataDirectoryError(path, error);
  }
}

function checkLayoutVersion(path: string, text: string, { kind, version }: StoreLayout): void {
  const beginning = `holdfast log store, ${kind}, layout `;
  const found = text.startsWith(beginning) ? Number(text.slice(beginning.length)) : 0;
  if (!(found > version)) return;
  throw needsNewerRelease(new NewerFormatError(`${path} has layout`, found, version));
}

/**
 * Marks the directory as a store under creation, creating the directory if necessary. Makes it
 * accessible to its user only, since LevelDB creates files that other users may read.
 */
export function beginCreation(path: string, layout: StoreLayout): void {
  makeDirectory(path);
  try {
    chmodSync(path, 0o700);
  } catch {
    // Ignore it: the directory may be another user's, or the file system may keep no permissions.
  }
  replaceFile(join(path, NAME), creating(layout));
}

/** Marks the creation as complete. All files of the empty store must be durable by now. */
export function endCreation(path: string, layout: StoreLayout): void {
  replaceFile(join(path, NAME), created(layout));
}

/**
 * Deletes a store: calls `removeFiles`, then removes the marker, and the directory if it is empty.
 */
export async function destroyContent(
  path: string,
  layout: StoreLayout,
  removeFiles: () => Promise<void>,
): Promise<void> {
  try {
    // Mark the store as unfinished, so that after an interrupted removal `open` recreates it.
    beginCreation(path, layout);
  } catch {
    // A full disk has no space for the marker, but the store must still be deleted.
  }
  await removeFiles();
  releaseDirectory(path);
}

/** Removes the marker, and the directory if that is possible. */
function releaseDirectory(path: string): void {
  if (!existsSync(path)) return;
  for (const name of readdirSync(path)) {
    const own = [NAME, NEW_NAME, ACKNOWLEDGED, SERVICE_FILES.mark];
    const isOurs = own.includes(name) || name.startsWith(OWNER);
    if (isOurs) rmSync(join(path, name), { force: true });
  }
  try {
    rmdirSync(path);
  } catch {
    // The directory stays if it has other files, is a mount point, or its parent is read-only.
  }
}
