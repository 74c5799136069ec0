/**
 * A lock that the kernel keeps for as long as a file is open. It ends with its process, and only
 * then: a process that is frozen keeps it.
 *
 * Node.js cannot ask Linux for one. But such a lock belongs to the open file, not to a process, and
 * a child that inherits the descriptor shares the open file. So the command `flock` of util-linux
 * or BusyBox is started once, with the descriptor of this process. It locks the file, and ends. No
 * other child inherits the descriptor, since Node.js opens files with O_CLOEXEC.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, existsSync, fstatSync, openSync, rmSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { isFull } from '../errors.ts';

export interface KernelLock {
  /** May be repeated. */
  release(): void;
}

/** open(2) of macOS and the BSDs: the file is locked for as long as it is open. */
const O_EXLOCK = 0x20;
/** Where execvp(3) looks without the variable PATH. */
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

function lockByOpening(path: string): KernelLock {
  const { O_CREAT, O_NONBLOCK, O_RDWR } = constants;
  return held(openSync(path, O_CREAT | O_RDWR | O_NONBLOCK | O_EXLOCK, 0o600), () => undefined);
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
        // A file that stays is locked by nobody, and the next owner uses it again.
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
      // The owner before may have removed the file after it was opened here.
      isLocked = isAt(path, file);
    } finally {
      if (!isLocked) closeSync(file);
    }
    if (isLocked) return held(file, () => isAt(path, file) && rmSync(path, { force: true }));
  }
}

let hasWarned = false;

/** Warns once in a process, since all of its stores usually have the same reason. */
function noLock(path: string, reason: string): undefined {
  if (hasWarned) return;
  hasWarned = true;
  const text =
    `the kernel does not lock ${path}: ${reason}. If this process is frozen for 2 s, a process ` +
    'in another container or on another machine can take its store over, and this one then stops';
  process.emitWarning(text, { type: 'HoldfastWarning', code: 'HOLDFAST_NO_KERNEL_LOCK' });
}

function findCommand(): string | undefined {
  const directories = (process.env['PATH'] ?? USUAL_PATH).split(delimiter);
  const paths = directories.filter((one) => one !== '').map((one) => join(one, 'flock'));
  return paths.find((path) => existsSync(path));
}

/** Writable, since NFS locks no other file for one owner. A full disk has no room for a new one. */
function openFile(path: string): number | undefined {
  try {
    return openSync(path, constants.O_CREAT | constants.O_RDWR, 0o600);
  } catch (error) {
    if (isFull(error)) return undefined;
    throw error;
  }
}

/** Whether the open file has this name. Opened anew, because network disks remember names. */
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
 * `unavailable`: the command could not be run, or the file system has no locks, such as NFS without
 * its lock service. Then the command says why; a file that is locked already ends it silently.
 */
async function runFlock(
  command: string,
  file: number,
): Promise<'locked' | 'taken' | 'unavailable'> {
  try {
    // Without the variables of this process, which may be meant for Node.js or preload a library.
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
