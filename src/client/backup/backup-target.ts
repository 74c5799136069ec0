/** The destination of a backup: a file, possibly through a symbolic link, or a pipe or device. */
import type { Stats } from 'node:fs';
import { lstat, readlink, realpath, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { invalid } from '../../base/index.ts';

export interface BackupTarget {
  /** The path to write to, with symbolic links resolved. */
  readonly path: string;
  /**
   * - `file`: written next to `path`, and renamed once it is complete.
   * - `stream`: a pipe or device, which is written directly and never replaced.
   */
  readonly kind: 'file' | 'stream';
  readonly exists: boolean;
}

/**
 * Maximum length of a chain of symbolic links. Operating systems stop at this length or earlier.
 */
const MAX_LINKS = 40;

/** @throws HoldfastError `invalid-argument` for a path that cannot hold a backup */
export async function backupTarget(file: string): Promise<BackupTarget> {
  const found = await stat(file).catch(() => undefined);
  if (found === undefined)
    return { path: await resolveDanglingLink(file), kind: 'file', exists: false };
  if (isStream(found)) return { path: file, kind: 'stream', exists: true };
  if (!found.isFile()) {
    const what = found.isDirectory() ? 'a folder' : 'a disk';
    throw invalid(`'${file}' is ${what}: give the name of a file`);
  }
  const isLink = (await lstat(file)).isSymbolicLink();
  return { path: isLink ? await realpath(file) : file, kind: 'file', exists: true };
}

const isStream = (found: Stats): boolean =>
  found.isFIFO() || found.isCharacterDevice() || found.isSocket();

/** Resolves a dangling symbolic link to the path of its missing target. */
async function resolveDanglingLink(file: string): Promise<string> {
  let path = file;
  for (let left = MAX_LINKS; left > 0; left--) {
    const next = await readlink(path).catch(() => undefined);
    if (next === undefined) return path;
    path = resolve(dirname(path), next);
  }
  throw invalid(`'${file}' is a link that leads to itself: choose another name`);
}
