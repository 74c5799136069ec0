/** Finds and signals all processes of a command that runs under a lock. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

/** Identifies the processes of a command. */
export interface LockedProcesses {
  /** The command's own process; undefined until it has been started. */
  readonly pid: number | undefined;
  /** A marker in the variable `HOLDFAST_LOCK_MARKS` of all the command's processes. */
  readonly mark: string;
  /**
   * The POSIX session id of the terminal; undefined if the command has its own process group. On a
   * terminal the command shares the group of `holdfast`, so its processes must be searched for:
   * those in this session that have the marker or descend from the command. Daemons are not found,
   * since they have their own session.
   */
  readonly terminalSession: string | undefined;
}

/** The terminal session of this process; '' if the system does not report it. */
export function ownTerminalSession(): string {
  return statOf('self')?.session ?? '';
}

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly isMarked: boolean;
}

/**
 * The most scans for processes to signal. One scan is not enough, since processes can fork while
 * they are being killed.
 */
const MAX_ROUNDS = 100;

export function signalAll(target: LockedProcesses, signal: NodeJS.Signals): void {
  const { pid, terminalSession } = target;
  if (pid !== undefined && terminalSession === undefined) {
    send(process.platform === 'win32' ? pid : -pid, signal);
    return;
  }
  const signalled = new Set<number>();
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const found = processesOf(target).filter((one) => !signalled.has(one));
    if (found.length === 0) return;
    for (const one of found) {
      signalled.add(one);
      send(one, signal);
    }
  }
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // Ignore the error: the process has ended already, or belongs to another user.
  }
}

function processesOf({ pid: command, mark, terminalSession }: LockedProcesses): number[] {
  const all = process.platform === 'linux' ? fromKernel(mark, terminalSession) : fromPs();
  const found = new Set(all.filter(({ isMarked }) => isMarked).map(({ pid }) => pid));
  if (command !== undefined && all.some(({ pid }) => pid === command)) found.add(command);
  for (let size = -1; size !== found.size;) {
    size = found.size;
    for (const { pid, parent } of all) if (found.has(parent)) found.add(pid);
  }
  found.delete(process.pid);
  return [...found];
}

function fromKernel(mark: string, terminalSession: string | undefined): Process[] {
  const all: Process[] = [];
  for (const name of readdirSync('/proc')) {
    const pid = Number(name);
    if (!Number.isInteger(pid)) continue;
    const stat = statOf(name);
    if (stat === undefined || stat.isZombie) continue;
    if (terminalSession !== undefined && stat.session !== terminalSession) continue;
    const isMarked = textOf(`/proc/${name}/environ`).includes(mark);
    all.push({ pid, parent: stat.parent, isMarked });
  }
  return all;
}

interface Stat {
  readonly isZombie: boolean;
  readonly parent: number;
  readonly session: string;
  /** Whether the process is in the terminal's foreground group, which receives Ctrl-C. */
  readonly isForeground: boolean;
}

/** A process's status on Linux; undefined on other systems, and after the process has ended. */
export function statOf(name: string): Stat | undefined {
  const text = textOf(`/proc/${name}/stat`);
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state, parent, group, session, , foreground] = fields;
  if (text === '' || session === undefined) return undefined;
  const isForeground = group === foreground;
  return { isZombie: state === 'Z', parent: Number(parent), session, isForeground };
}

function fromPs(): Process[] {
  try {
    const lines = execFileSync('ps', ['-A', '-o', 'pid=,ppid='], { encoding: 'utf8' }).split('\n');
    return lines.map((line) => {
      const [pid, parent] = line.trim().split(/\s+/).map(Number);
      return { pid: pid ?? 0, parent: parent ?? 0, isMarked: false };
    });
  } catch {
    return [];
  }
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}
