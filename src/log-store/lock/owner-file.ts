/**
 * A file beside a store that names its owner. The owner touches it a few times a second, as a
 * heartbeat for processes that see neither its kernel lock nor its name lock: those on another
 * machine, or of an earlier release.
 *
 * A process that takes the store over replaces this file before it reads the store. The former
 * owner may only be frozen. So an owner checks this file after each write, before it acknowledges:
 * either it finds the new file, or the new owner will read what was written.
 */
import { randomUUID } from 'node:crypto';
import {
  closeSync,
  fstatSync,
  futimesSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { HoldfastError } from '../../base/index.ts';
import { dataDirectoryError } from '../directory.ts';
import { NETWORK } from './network-id.ts';

/** Captured at load time, since test frameworks replace the global timers with fakes. */
const { clearInterval, setInterval, setTimeout } = globalThis;

const TOUCH_MS = 250;
/** A store's owner is presumed dead if the owner file has not changed for this long. */
const SILENT_MS = 2_000;
const POLL_INTERVAL_MS = 50;
const COUNT_DIGITS = 12;

/**
 * Local file systems of Linux, by their numbers in statfs(2): ext, XFS, Btrfs, tmpfs, F2FS, ZFS,
 * overlayfs and bcachefs. All processes there see the same locks, and no stale cached data.
 */
const LOCAL: ReadonlySet<number> = new Set([
  0xef53, 0x58465342, 0x9123683e, 0x01021994, 0xf2f52010, 0x2fc12fc1, 0x794c7630, 0xca451a4e,
]);

function isLocal(path: string, { hasLock }: Claimant): boolean {
  if (process.platform === 'linux') return LOCAL.has(statfsSync(dirname(path)).type);
  return process.platform === 'win32' || hasLock;
}

/** A process that tries to lock a store. */
export interface Claimant {
  /** The device and inode of the locked path, as this process sees them. */
  readonly pathId: string;
  /** Whether the process holds the kernel lock. */
  readonly hasLock: boolean;
}

const WITH_LOCK = 'locked by the kernel';

/** Returns the content of an owner file, without the last line, which is the heartbeat counter. */
function textOf({ pathId, hasLock }: Claimant): string {
  const says = `process ${process.pid} has the store beside this file open`;
  const lock = `${hasLock ? WITH_LOCK : 'not locked'}, ${pathId}`;
  return `${says}\n${NETWORK}\n${randomUUID()}\n${lock}\n`;
}

interface OwnerReading {
  readonly text: string;
  /** A text that differs after every change of the owner file, including a heartbeat. */
  readonly fingerprint: string;
}

/**
 * Reads the owner file; undefined if it is missing. Opens it again each time, so that a network
 * file system fetches its current content.
 */
function readOwnerFile(path: string): OwnerReading | undefined {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (error) {
    if (Object(error).code === 'ENOENT') return undefined;
    throw error;
  }
  try {
    const text = readFileSync(file, 'utf8');
    const { ino, mtimeNs } = fstatSync(file, { bigint: true });
    return { text, fingerprint: `${ino} ${mtimeNs} ${text}` };
  } finally {
    closeSync(file);
  }
}

/**
 * Whether the process that wrote the owner file `text` has certainly ended, because `claimant` has
 * acquired a name lock or kernel lock that the writer held.
 */
function hasEnded(text: string, claimant: Claimant, seesAllLocks: boolean): boolean {
  const [, network, , lock = ''] = text.split('\n');
  const hadLock = lock.startsWith(WITH_LOCK);
  const hadSameNames = network === NETWORK && ['linux', 'win32'].includes(process.platform);
  if (seesAllLocks) return hadSameNames || (hadLock && claimant.hasLock);
  return hadSameNames && lock.endsWith(`, ${claimant.pathId}`);
}

/**
 * Watches the owner file for heartbeats, for up to `SILENT_MS`. Resolves to false if there is
 * certainly no owner, to true if the owner is only presumed dead after that time, and to undefined
 * if the owner is alive.
 */
export async function becomesSilent(
  path: string,
  claimant: Claimant,
): Promise<boolean | undefined> {
  try {
    const before = readOwnerFile(path);
    if (before === undefined || hasEnded(before.text, claimant, isLocal(path, claimant)))
      return false;
    for (let waitedMs = 0; waitedMs < SILENT_MS; waitedMs += POLL_INTERVAL_MS) {
      await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
      const now = readOwnerFile(path);
      if (now === undefined) return false;
      if (now.fingerprint !== before.fingerprint) return undefined;
    }
    return true;
  } catch (error) {
    throw dataDirectoryError(path, error);
  }
}

export class OwnerFile {
  readonly #path: string;
  readonly #text: string;
  readonly #isLocal: boolean;
  /**
   * The owner file, kept open so that no other file gets its inode. Undefined until the disk has
   * space for it.
   */
  #file: { readonly descriptor: number; readonly inode: bigint } | undefined;
  #count = 0;
  /** The content of the previous owner's file. */
  readonly #former: string | undefined;
  readonly #touching: NodeJS.Timeout;
  #loss: HoldfastError | undefined;
  readonly #takenBy: () => HoldfastError;

  /**
   * Takes the store over by replacing the owner file. `takenBy` creates the error to report if
   * another process takes the store over later.
   */
  constructor(path: string, claimant: Claimant, takenBy: () => HoldfastError) {
    this.#path = path;
    this.#text = textOf(claimant);
    this.#takenBy = takenBy;
    this.#isLocal = isLocal(path, claimant);
    this.#former = readOwnerFile(path)?.text;
    this.#write();
    this.#touching = setInterval(() => this.#touch(), TOUCH_MS);
    this.#touching.unref();
  }

  #countLine(): string {
    return `${String(this.#count++).padStart(COUNT_DIGITS, '0')}\n`;
  }

  /**
   * Creates the owner file atomically. A full disk is tolerated, since the store may have been
   * opened to free space; each heartbeat then retries.
   */
  #write(): void {
    const next = `${this.#path}.new-${randomUUID().slice(0, 8)}`;
    let descriptor: number | undefined;
    try {
      descriptor = openSync(next, 'wx', 0o600);
      writeSync(descriptor, this.#text + this.#countLine());
      const inode = fstatSync(descriptor, { bigint: true }).ino;
      renameSync(next, this.#path);
      this.#file = { descriptor, inode };
    } catch {
      // Ignore the error. If the disk has failed, the store's next write reports that.
      if (descriptor === undefined) return;
      closeSync(descriptor);
      rmSync(next, { force: true });
    }
  }

  #touch(): void {
    if (this.lost() !== undefined) return;
    if (this.#file === undefined) {
      this.#write();
      return;
    }
    const now = new Date();
    try {
      writeSync(this.#file.descriptor, this.#countLine(), this.#text.length);
      // Also set the mtime, which makes a network file system flush the content too.
      futimesSync(this.#file.descriptor, now, now);
    } catch {
      // Ignore a failed heartbeat. If the disk has failed, the store's next write reports that.
    }
  }

  /** Returns an error if this process no longer owns the store, otherwise undefined. */
  lost(): HoldfastError | undefined {
    if (this.#loss !== undefined) return this.#loss;
    try {
      if (this.#file === undefined) this.#loss = this.#detectTakeover();
      else if (this.#isLocal) this.#loss = this.#checkInode(this.#file.inode);
      else this.#loss = this.#checkContent();
    } catch {
      // Ignore a read error: it does not show that another process has taken the store over.
    }
    return this.#loss;
  }

  #detectTakeover(): HoldfastError | undefined {
    const found = readOwnerFile(this.#path);
    return found === undefined || found.text === this.#former ? undefined : this.#takenBy();
  }

  #checkInode(inode: bigint): HoldfastError | undefined {
    const found = statSync(this.#path, { throwIfNoEntry: false, bigint: true });
    return found?.ino === inode ? undefined : this.#checkContent();
  }

  #checkContent(): HoldfastError | undefined {
    const found = readOwnerFile(this.#path);
    if (found?.text.slice(0, -COUNT_DIGITS - 1) === this.#text) return undefined;
    if (found !== undefined) return this.#takenBy();
    const text = `${this.#path} is missing: the files of this store were deleted or moved away`;
    return new HoldfastError('disk-failed', `${text}. See docs/operators/runbooks/lost-nodes.md`);
  }

  /** Stops the heartbeat, and removes the owner file if this process still owns it. Idempotent. */
  release(): void {
    clearInterval(this.#touching);
    if (this.#file === undefined) return;
    const isOwn = this.lost() === undefined;
    closeSync(this.#file.descriptor);
    this.#file = undefined;
    try {
      if (isOwn) rmSync(this.#path, { force: true });
    } catch {
      // A leftover owner file gets no more heartbeats, so it expires after `SILENT_MS`.
    }
  }
}
