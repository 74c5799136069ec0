/**
 * A lock that the kernel holds while a file is open. It is released when its process ends, but not
 * when the process is merely frozen.
 *
 * Node.js has no call for it on Linux. But such a lock belongs to the open file, not to a process,
 * and a child that inherits the descriptor shares the open file. So the command `flock` of
 * util-linux or BusyBox is run once, with this process's descriptor. It locks the file, and exits.
 * No other child inherits the descriptor, since Node.js opens files with O_CLOEXEC.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, existsSync, fstatSync, openSync, rmSync } from 'node:fs';
import { constants as system } from 'node:os';
import { delimiter, join } from 'node:path';
import { isFull } from '../errors.ts';

export interface KernelLock {
  /** Releases the lock. Idempotent. */
  release(): void;
}

/** The open(2) flag of macOS and the BSDs that locks a file for as long as it is open. */
const O_EXLOCK = 0x20;
/** The directories that execvp(3) searches if PATH is not set. */
const USUAL_PATH = '/usr/bin:/bin';

/**
 * Creates the file `path`, and locks it. Returns undefined where the system has no such lock, or
 * does not give one to this process.
 *
 * @throws the system's error, with the code `EAGAIN` when another process has the lock
 */
export async function lockFile(path: string): Promise<KernelLock | undefined> {
  if (process.platform === 'win32') return undefined;
  return process.platform === 'linux' ? lockByCommand(path) : lockByOpening(path);
}

function lockByOpening(path: string): KernelLock | undefined {
  const { O_CREAT, O_NONBLOCK, O_RDWR } = constants;
  try {
    return held(openSync(path, O_CREAT | O_RDWR | O_NONBLOCK | O_EXLOCK, 0o600), () => undefined);
  } catch (error) {
    // By number, since libuv has no name for ENOLCK, nor for the EOPNOTSUPP of macOS.
    const { ENOTSUP, EOPNOTSUPP, ENOLCK } = system.errno;
    if (![ENOTSUP, EOPNOTSUPP, ENOLCK].includes(-Object(error).errno)) throw error;
    return noLock(path, 'its file system has no locks');
  }
}

function held(file: number, beforeClosing: () => void): KernelLock {
  let isOpen = true;
  return {
    release: () => {
      if (!isOpen) return;
      isOpen = false;
      try {
        beforeClosing();
      } catch {
        // A lock file that could not be removed is harmless: it is unlocked, and the next owner
        // reuses it.
      }
      closeSync(file);
    },
  };
}

async function lockByCommand(path: string): Promise<KernelLock | undefined> {
  const command = findCommand();
  if (command === undefined) return noLock(path, 'the command `flock` is not in the PATH');
  for (;;) {
    const file = openFile(path);
    if (file === undefined) return undefined;
    let isLocked = false;
    try {
      const outcome = await runFlock(command, file);
      if (outcome === 'unavailable') return noLock(path, 'the command `flock` has failed on it');
      if (outcome === 'taken') {
        throw Object.assign(new Error(`EAGAIN: ${path} is locked`), { code: 'EAGAIN' });
      }
      // The previous owner may have deleted the file since it was opened here. A lock on a deleted
      // file excludes no other process, so retry in that case.
      isLocked = isAt(path, file);
    } finally {
      if (!isLocked) closeSync(file);
    }
    if (isLocked) return held(file, () => isAt(path, file) && rmSync(path, { force: true }));
  }
}

let hasWarned = false;

/**
 * Warns that no kernel lock is available. Warns only once per process, since all of its stores
 * usually fail for the same reason.
 */
function noLock(path: string, reason: string): undefined {
  if (hasWarned) return;
  hasWarned = true;
  const text =
    `the kernel does not lock ${path}: ${reason}. If this process is frozen for 2 s, a process ` +
    'in another container or on another machine can take its store over, and this one then ' +
    'stops. To prevent that, use a file system with locks, and on Linux a working `flock`';
  process.emitWarning(text, { type: 'HoldfastWarning', code: 'HOLDFAST_NO_KERNEL_LOCK' });
}

function findCommand(): string | undefined {
  const directories = (process.env['PATH'] ?? USUAL_PATH).split(delimiter);
  const paths = directories.filter((one) => one !== '').map((one) => join(one, 'flock'));
  return paths.find((path) => existsSync(path));
}

/** Opens for writing, which NFS requires for an exclusive lock. Undefined if the disk is full. */
function openFile(path: string): number | undefined {
  try {
    return openSync(path, constants.O_CREAT | constants.O_RDWR, 0o600);
  } catch (error) {
    if (isFull(error)) return undefined;
    throw error;
  }
}

/** Whether `path` still names the open file. Reopens it, since network file systems cache names. */
function isAt(path: string, file: number): boolean {
  let other: number;
  try {
    other = openSync(path, 'r');
  } catch {
    return false;
  }
  try {
    const [one, two] = [fstatSync(file, { bigint: true }), fstatSync(other, { bigint: true })];
    return one.ino === two.ino && one.dev === two.dev;
  } finally {
    closeSync(other);
  }
}

/**
 * Runs `flock` on the open file. Returns `taken` if another process has the lock, in which case the
 * command exits silently with 1. Returns `unavailable` if the command cannot run or prints an
 * error, as on NFS without its lock service.
 */
async function runFlock(
  command: string,
  file: number,
): Promise<'locked' | 'taken' | 'unavailable'> {
  try {
    // Pass an empty environment: this process's variables may be meant for Node.js only, or may
    // preload a library.
    const child = spawn(command, ['-xn', '3'], {
      env: {},
      stdio: ['ignore', 'ignore', 'pipe', file],
    });
    let complaint = '';
    child.stderr?.on('data', (text: Buffer) => (complaint += text.toString()));
    const [code] = (await once(child, 'close')) as [number | null];
    if (code === 0) return 'locked';
    return code === 1 && complaint === '' ? 'taken' : 'unavailable';
  } catch {
    return 'unavailable';
  }
}
