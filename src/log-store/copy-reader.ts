/**
 * Reads a database whose engine changes its files when it opens them, as SQLite and LevelDB do. The
 * engine gets a temporary copy. Snapshots are files of their own, and are read in place.
 */
import { constants } from 'node:fs';
import { chmod, copyFile, mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { HoldfastError } from '../base/index.ts';
import type { MediumReader } from './awaited-medium.ts';
import type { BlockMedium } from './block-medium.ts';
import { dataDirectoryError } from './directory.ts';
import { isFull, noStoreError } from './errors.ts';
import { lockForReading } from './lock/path-lock.ts';
import type { SnapshotFiles } from './snapshot-files.ts';

export interface CopiedStore {
  /** The store's file or directory. */
  readonly path: string;
  readonly ownerFile: string;
  /** Lists the paths of the engine's files: at least one, and all in one directory. */
  readonly files: () => readonly string[];
  readonly snapshots: SnapshotFiles;
  /** Returns a driver for the copies of those files in `directory`. */
  readonly mediumIn: (directory: string) => BlockMedium;
}

/** The identity that the copy gets if the creation of its store had not finished. */
const NO_IDENTITY = new Uint8Array(0);

export async function readCopy(store: CopiedStore): Promise<MediumReader> {
  const lock = await lockForReading(store.path, store.ownerFile);
  let directory: string | undefined;
  let medium: BlockMedium | undefined;
  const close = async (): Promise<void> => {
    try {
      await medium?.close();
    } finally {
      await lock.release();
      if (directory !== undefined) await rm(directory, { recursive: true, force: true });
    }
  };
  try {
    directory = await temporaryDirectory();
    const files = store.files();
    for (const file of files) await copyInto(directory, file);
    medium = store.mediumIn(directory);
    await openCopy(medium, directory, dirname(files[0]!));
    if (medium.getRecord('identity')?.length === 0) throw noStoreError(store.path);
    return {
      getRecord: medium.getRecord.bind(medium),
      readBlock: medium.readBlock.bind(medium),
      scanBlocks: medium.scanBlocks.bind(medium),
      readChunk: (id, position) => store.snapshots.readChunk(id, position),
      close,
    };
  } catch (error) {
    await close().catch(() => undefined);
    throw error;
  }
}

async function temporaryDirectory(): Promise<string> {
  try {
    return await realpath(await mkdtemp(join(tmpdir(), 'holdfast-read-')));
  } catch (error) {
    throw dataDirectoryError(tmpdir(), error);
  }
}

async function copyInto(directory: string, file: string): Promise<void> {
  const copy = join(directory, basename(file));
  try {
    await copyFile(file, copy, constants.COPYFILE_FICLONE);
    await chmod(copy, 0o600);
  } catch (error) {
    throw dataDirectoryError(isFull(error) ? copy : file, error);
  }
}

/** Opens the copy. A report of damage names the original files, since the copy is deleted. */
async function openCopy(medium: BlockMedium, copy: string, original: string): Promise<void> {
  try {
    await medium.open(NO_IDENTITY);
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.code === 'disk-full') throw error;
    const message = error.message.replaceAll(copy, () => original);
    throw new HoldfastError(error.code, message, { cause: error.cause });
  }
}
