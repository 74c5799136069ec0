/** Finds and signals all processes of a command that runs under a lock. */
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { findFamily, type ProcessId } from './windows-processes.ts';
import { systemText } from '../../system/system-text.ts';

/** What the watchdog process prints once it can kill a command. */
export const GUARD_READY = 'the guard is ready\n';

/** Identifies the processes of a command. */
export interface LockedProcesses {
  /** The command's own process; undefined until it has been started. */
  readonly pid: number | undefined;
  /** A marker in the variable `HOLDFAST_LOCK_MARKS` of all the command's processes. */
  readonly mark: string;
  /**
   * The POSIX session id of the terminal; undefined if the command has its own process group. On a
   * terminal the command shares the group of `holdfast`, so its processes must be searched for:
   * those in this session that have the marker or descend from the command.
   * On Windows the command always shares the console, and is searched for from `known`.
   */
  readonly terminalSession: string | undefined;
  /** The processes found for the last signal. It may have ended the parent that led to them. */
  readonly known: readonly ProcessId[];
}

/** The terminal session of this process; '' if the system does not report it. */
export function ownTerminalSession(): string {
  return statOf('self')?.session ?? '';
}

interface Process extends ProcessId {
  readonly isMarked: boolean;
}

/**
 * The most scans for processes to kill or suspend. One scan is not enough, since processes can fork
 * meanwhile.
 */
const MAX_ROUNDS = 100;

/** Returns the processes that had to be searched for. */
export function signalAll(target: LockedProcesses, signal: NodeJS.Signals): ProcessId[] {
  const { pid, terminalSession } = target;
  const isDetached = pid !== undefined && terminalSession === undefined;
  const signalled = new Map<number, ProcessId>();
  const signalEach = (found: readonly ProcessId[]): void => {
    for (const one of found) {
      signalled.set(one.pid, { pid: one.pid, parent: one.parent, startedAt: one.startedAt });
      send(one.pid, signal);
    }
  };
  // A listing may hang on Windows, and a killed process still leads to its children there.
  if (signal === 'SIGKILL' && process.platform === 'win32') signalEach(target.known);
  // The search takes time, in which a command that must end is suspended.
  if (isDetached && signal === 'SIGKILL' && process.platform === 'linux') send(-pid, 'SIGSTOP');
  const sessions = new Set<string>();
  const apart = inOtherSessions(target, sessions);
  const scan = (): ProcessId[] => [
    ...(isDetached
      ? inOtherGroups(pid)
      : processesOf(target, [...target.known, ...signalled.values()])),
    // Their parents pass other signals on, as `su` and a nested `holdfast lock` do.
    ...(signal === 'SIGKILL' && sessions.size > 0 ? inOtherSessions(target, sessions) : []),
  ];
  // A signal that can be handled must not reach the processes that its handlers start.
  const present = signal === 'SIGKILL' || signal === 'SIGSTOP' ? undefined : scan();
  if (isDetached) send(-pid, signal);
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const found = (present ?? scan()).filter((one) => !signalled.has(one.pid));
    if (found.length === 0) break;
    signalEach(found);
  }
  return [...signalled.values(), ...apart];
}

export function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // Ignore the error: the process has ended already, or belongs to another user.
  }
}

/**
 * The processes in the POSIX session of a detached command that have left its process group, as
 * `timeout` and a shell with job control make them do. Only Linux reports them.
 */
function inOtherGroups(command: number): ProcessId[] {
  if (process.platform !== 'linux') return [];
  const id = String(command);
  return liveProcesses().filter(({ session, group }) => session === id && group !== id);
}

/**
 * The processes in the POSIX sessions that the command's descendants have begun, as under `su -c`.
 * Adds those to `sessions`. A daemon is not found, since its parent has exited. Only on Linux.
 */
function inOtherSessions(target: LockedProcesses, sessions: Set<string>): ProcessId[] {
  const { pid: command, terminalSession, known } = target;
  if (process.platform !== 'linux' || command === undefined) return [];
  const home = terminalSession ?? String(command);
  const all = liveProcesses();
  const isKnown = ({ pid, startedAt }: ProcessId): boolean =>
    known.some((one) => one.pid === pid && one.startedAt === startedAt);
  const atHome =
    terminalSession === undefined
      ? all.filter(({ session }) => session === home)
      : processesOf(target, known);
  const found = new Set([...atHome, ...all.filter(isKnown)].map(({ pid }) => pid));
  for (let size = -1; size !== found.size + sessions.size;) {
    size = found.size + sessions.size;
    for (const { pid, parent, session } of all) {
      if (found.has(parent) || sessions.has(session)) found.add(pid);
      if (found.has(pid) && session !== home) sessions.add(session);
    }
  }
  return all
    .filter(({ session }) => sessions.has(session))
    .map(({ pid, parent, startedAt }) => ({ pid, parent, startedAt }));
}

function processesOf(target: LockedProcesses, known: readonly ProcessId[]): readonly ProcessId[] {
  if (process.platform === 'win32') return findFamily(known);
  const { pid: command, mark, terminalSession } = target;
  const all = process.platform === 'linux' ? fromKernel(mark, terminalSession) : fromPs(mark);
  const isRoot = ({ pid, startedAt, isMarked }: Process): boolean =>
    isMarked ||
    pid === command ||
    known.some((one) => one.pid === pid && one.startedAt === startedAt);
  const found = new Set(all.filter(isRoot).map(({ pid }) => pid));
  for (let size = -1; size !== found.size;) {
    size = found.size;
    for (const { pid, parent } of all) if (found.has(parent)) found.add(pid);
  }
  return all.filter(({ pid }) => found.has(pid) && pid !== process.pid);
}

function fromKernel(mark: string, terminalSession: string | undefined): Process[] {
  return liveProcesses()
    .filter(({ session }) => session === (terminalSession ?? session))
    .map((one) => ({ ...one, isMarked: systemText(`/proc/${one.pid}/environ`).includes(mark) }));
}

function liveProcesses(): (Stat & { readonly pid: number })[] {
  return readdirSync('/proc').flatMap((name) => {
    const stat = Number.isInteger(Number(name)) ? statOf(name) : undefined;
    return stat === undefined || stat.isZombie ? [] : [{ ...stat, pid: Number(name) }];
  });
}

interface Stat {
  readonly isZombie: boolean;
  readonly parent: number;
  readonly group: string | undefined;
  readonly session: string;
  readonly startedAt: string | undefined;
  /** Whether the process is in the terminal's foreground group, which receives Ctrl-C. */
  readonly isForeground: boolean;
}

/** The position of the start time in `/proc/PID/stat`, counted from the state. */
const START_TIME_FIELD = 19;

/** A process's status on Linux; undefined on other systems, and after the process has ended. */
export function statOf(name: string): Stat | undefined {
  const text = systemText(`/proc/${name}/stat`);
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state, parent, group, session, , foreground] = fields;
  if (text === '' || session === undefined) return undefined;
  const isForeground = group === foreground;
  const isZombie = state === 'Z';
  const startedAt = fields[START_TIME_FIELD];
  return { isZombie, parent: Number(parent), group, session, startedAt, isForeground };
}

function fromPs(mark: string): Process[] {
  // On macOS, -E appends the environment to the command. In the C locale a time has five words.
  const args = [
    process.platform === 'darwin' ? '-AEww' : '-A',
    '-o',
    'pid=,ppid=,tty=,lstart=,command=',
  ];
  const env = { ...process.env, LC_ALL: 'C' };
  try {
    const table = execFileSync('ps', args, { encoding: 'utf8', env, maxBuffer: Infinity });
    return table.split('\n').map((line) => {
      const [pid, parent, terminal, ...time] = line.trim().split(/\s+/, 8);
      // A daemon has no terminal.
      const isMarked = terminal !== '??' && line.includes(mark);
      return { pid: Number(pid), parent: Number(parent), startedAt: time.join(), isMarked };
    });
  } catch {
    return [];
  }
}
