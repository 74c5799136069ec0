/**
 * Lets one store at a time use a file or directory. Three mechanisms exclude other stores:
 *
 * - A kernel lock on a file beside the store: see `kernel-lock.ts`. A frozen owner keeps it.
 * - A socket or pipe name, which the system frees when the process ends. It works without kernel
 *   locks. Processes in different network namespaces, such as two containers with one volume, do
 *   not see each other's names. See `name-lock.ts`.
 * - An owner file beside the store, for processes that see neither: see `owner-file.ts`.
 *
 * POSIX locks are not enough: a process loses them when it closes any descriptor of the file, for
 * instance after copying the file.
 */
import { statSync } from 'node:fs';
import { HoldfastError } from '../../base/index.ts';
import { dataDirectoryError } from '../directory.ts';
import { lockFile, type KernelLock } from './kernel-lock.ts';
import { becomesSilent, OwnerFile } from './owner-file.ts';
import { claimName } from './name-lock.ts';

const TAKEN: ReadonlySet<unknown> = new Set(['EADDRINUSE', 'EAGAIN', 'EWOULDBLOCK']);

export interface PathLock {
  /**
   * Whether the former owner was only presumed dead after a timeout. If it is merely paused, it may
   * resume and finish the one write that it had begun.
   */
  readonly mayHaveFormerOwner: boolean;
  /** Returns an error if this process no longer owns the path, otherwise undefined. */
  lost(): HoldfastError | undefined;
  /** Allows other stores to use the path. Idempotent. */
  release(): Promise<void>;
}

/**
 * Locks the existing file or directory `path`, and writes `ownerFile`. Read the store only
 * afterwards: until then, a former owner may still acknowledge writes.
 *
 * @throws HoldfastError `data-in-use` when another store holds the lock, in any process.
 */
export async function lockPath(path: string, ownerFile: string): Promise<PathLock> {
  const pathId = identify(path);
  const name = await orInUse(path, claimName(path, pathId));
  let lock: KernelLock | undefined;
  try {
    lock = await orInUse(path, lockFile(`${ownerFile}.held`));
    const claimant = { pathId, hasLock: lock !== undefined };
    const isOnlySilent = await becomesSilent(ownerFile, claimant);
    if (isOnlySilent === undefined) throw inUse(path);
    const file = new OwnerFile(ownerFile, claimant, () => takenOver(path));
    return {
      mayHaveFormerOwner: isOnlySilent,
      lost: () => file.lost(),
      release: async () => {
        file.release();
        lock?.release();
        await name.release();
      },
    };
  } catch (error) {
    lock?.release();
    await name.release();
    throw error;
  }
}

/**
 * Like `lockPath`, but changes no file. It keeps out only the stores that see the name lock, which
 * is enough for a reader: it cannot harm a later owner.
 */
export async function lockForReading(path: string, ownerFile: string): Promise<PathLock> {
  const pathId = identify(path);
  const name = await orInUse(path, claimName(path, pathId));
  try {
    const isOnlySilent = await becomesSilent(ownerFile, { pathId, hasLock: false });
    if (isOnlySilent === undefined) throw inUse(path);
    return {
      mayHaveFormerOwner: isOnlySilent,
      lost: () => undefined,
      release: () => name.release(),
    };
  } catch (error) {
    await name.release();
    throw error;
  }
}

function identify(path: string): string {
  try {
    const { dev, ino } = statSync(path, { bigint: true });
    return `${dev}-${ino}`;
  } catch (error) {
    throw dataDirectoryError(path, error);
  }
}

async function orInUse<T>(path: string, claim: Promise<T>): Promise<T> {
  try {
    return await claim;
  } catch (error) {
    const isTaken = TAKEN.has(Object(error).code);
    throw isTaken ? inUse(path, error) : dataDirectoryError(path, error);
  }
}

function takenOver(path: string): HoldfastError {
  const remedy = 'this process no longer writes to it. Run only one node on each store';
  return new HoldfastError('data-in-use', `another process has taken over ${path}: ${remedy}`);
}

function inUse(path: string, cause?: unknown): HoldfastError {
  const message = `another process, or this one, has ${path} open; stop it first`;
  return new HoldfastError('data-in-use', message, { cause });
}
