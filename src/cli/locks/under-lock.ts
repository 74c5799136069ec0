/** Runs a command while a lock is certainly held, and lets signals end a wait for the lock. */
import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, openSync } from 'node:fs';
import { createRequire } from 'node:module';
import { HoldfastError } from '../../base/index.ts';
import type { HeldLock, Registry, Session } from '../../client/index.ts';
import { readClocks } from '../../system/index.ts';
import { EXIT, errorLine, exitCodeOfSignal, ExitError } from '../exit.ts';
import { CommandGuard } from './guarded-command.ts';
import {
  ownTerminalSession,
  send,
  signalAll,
  statOf,
  type LockedProcesses,
} from './locked-processes.ts';
import { ignoresHangUp } from '../nohup.ts';
import { familyOf, findFamily, watchProcesses, type ProcessId } from './windows-processes.ts';
import { whenNotFree } from './lock-conflict.ts';

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;
/** Signals whose meaning the command defines, such as to reopen its logs. */
const USER_SIGNALS = ['SIGUSR1', 'SIGUSR2'] as const;
/** The timeout for closing a session. After that it is left to expire. */
const CLOSE_MS = 500;
/** Windows takes the start time of a process from a clock that may be this much behind. */
const CLOCK_TICK_MS = 100;
const IS_WINDOWS = process.platform === 'win32';

function ignoreSignal(): void {}

/** Returns the signals that ask the process to stop. Under `nohup`, SIGHUP is not one of them. */
function stopSignals(): readonly NodeJS.Signals[] {
  return ignoresHangUp() ? STOP_SIGNALS.filter((signal) => signal !== 'SIGHUP') : STOP_SIGNALS;
}

export interface Interruptible {
  /**
   * Aborts when the process is asked to stop. A lock call with this signal then leaves the queue.
   */
  readonly signal: AbortSignal;
  /** Restores the default handling of signals. */
  readonly end: () => void;
}

/**
 * Runs a command that waits for a lock. Stop signals abort its `signal`, until it calls `end`.
 * @param what the awaited event, for the message "interrupted by SIGINT before ..."
 * @param notFree the exit code if the lock is busy
 */
export async function interruptibly(
  what: string,
  notFree: number,
  body: (waiting: Interruptible) => Promise<void>,
): Promise<void> {
  const controller = new AbortController();
  let interruption: ExitError | undefined;
  const stop = (signal: NodeJS.Signals): void => {
    const code = exitCodeOfSignal(signal);
    interruption ??= new ExitError(code, `interrupted by ${signal} before ${what}`);
    controller.abort();
  };
  const signals = stopSignals();
  for (const signal of signals) process.on(signal, stop);
  if (!signals.includes('SIGHUP')) process.on('SIGHUP', ignoreSignal);
  const end = (): void => signals.forEach((signal) => process.off(signal, stop));
  try {
    await body({ signal: controller.signal, end });
  } catch (error) {
    throw interruption ?? commandKilled(error) ?? whenNotFree(error, notFree);
  } finally {
    end();
  }
}

/** The error to exit with when the command was killed because its lock was lost. */
function commandKilled(error: unknown): ExitError | undefined {
  if (!(error instanceof HoldfastError)) return undefined;
  return error.cause instanceof ExitError ? error.cause : undefined;
}

/**
 * Runs `body` with a new session and its guard, a watchdog process that kills the command before
 * another session can get the lock.
 * @throws ExitError with the exit code to which `body` resolves, unless that is 0
 */
export async function withGuard(
  registry: Registry,
  { ttl, label, signal }: { ttl: number; label: string; signal: AbortSignal },
  body: (session: Session, guard: CommandGuard) => Promise<number>,
): Promise<void> {
  // While no command runs, these would end this process, or start the inspector of Node.js.
  for (const one of USER_SIGNALS) process.on(one, ignoreSignal);
  const openedAt = readClocks();
  const session = await registry.openSession({ ttl: `${ttl}ms`, label, signal });
  try {
    using guard = await CommandGuard.start(session, openedAt);
    const code = await body(session, guard);
    if (code !== EXIT.ok) throw new ExitError(code);
  } finally {
    const isLost = session.signal.aborted;
    const closing = session.close({ timeout: CLOSE_MS }).catch(() => undefined);
    if (!isLost) await closing;
  }
}

/**
 * Runs the command, and resolves to its exit code. On a terminal the command shares the process
 * group of `holdfast`, so that it can prompt for passwords, and gets Ctrl-C and Ctrl-Z. Elsewhere
 * it has its own group.
 */
export function runUnderLock(
  held: HeldLock,
  guard: CommandGuard,
  file: string,
  args: readonly string[],
): Promise<number> {
  return new Promise((resolve, reject) => {
    // On Windows a detached command would lose the console, and open a window of its own.
    const onTerminal = IS_WINDOWS || hasTerminal();
    const mark = randomUUID();
    const terminalSession = onTerminal ? ownTerminalSession() : undefined;
    let target: LockedProcesses = { pid: undefined, mark, terminalSession, known: [] };
    const signalCommand = (signal: NodeJS.Signals): void => {
      if (target.pid === undefined) return;
      target = { ...target, known: signalAll(target, signal) };
      guard.protect(target);
    };
    // Listen first: the command may already run, and signals may arrive, before spawn returns.
    const stopListening = forwardSignals(held, guard, onTerminal, signalCommand);
    const ended = new AbortController();
    const finish = (): void => {
      ended.abort();
      stopListening();
      // The pids of ended processes may have been reused. If this listing hangs, the guard kills.
      if (IS_WINDOWS) target = { ...target, known: findFamily(target.known) };
      // Kill the processes that the command left running, which would continue without the lock.
      signalCommand('SIGKILL');
    };
    const fail = (error: NodeJS.ErrnoException): void => {
      finish();
      const code = error.code === 'ENOENT' ? EXIT.notFound : EXIT.notExecutable;
      reject(new ExitError(code, `cannot run '${file}': ${error.message}`));
    };
    // Send the marker that identifies the command's processes to the watchdog before the spawn, so
    // that it can find them even if this process dies right afterwards.
    guard.protect(target);
    const startedAt = new Date(Date.now() - CLOCK_TICK_MS).toISOString();
    let child: ChildProcess;
    try {
      child = start([file, ...args], !onTerminal, lockEnvironment(held, mark));
    } catch (error) {
      return fail(error as Error);
    }
    passOnUserSignals(child);
    const { pid } = child;
    const known = IS_WINDOWS && pid !== undefined ? [{ pid, parent: process.pid, startedAt }] : [];
    guard.protect((target = { ...target, pid, known }));
    const listed = (all: readonly ProcessId[]): void =>
      guard.protect((target = { ...target, known: familyOf(target.known, all) }));
    if (IS_WINDOWS) void watchProcesses(listed, ended.signal);
    child.once('error', fail);
    child.once('exit', (code, signal) => {
      // Windows reports a kill by the guard as an exit code.
      const isKilled = IS_WINDOWS ? code !== 0 : signal === 'SIGKILL';
      const isLost = held.signal.aborted || (isKilled && !guard.isHeld);
      finish();
      if (isLost) {
        guard.lose();
        reject(lockLost(held.signal.reason));
      } else {
        resolve(code ?? exitCodeOfSignal(signal!));
      }
    });
  });
}

/** Only the command itself gets them: they would end its children, which do not expect them. */
function passOnUserSignals(child: ChildProcess): void {
  const { pid } = child;
  if (pid === undefined) return;
  const pass = (signal: NodeJS.Signals): void => send(pid, signal);
  for (const signal of USER_SIGNALS) {
    process.on(signal, pass);
    child.once('exit', () => process.off(signal, pass));
  }
}

function lockLost(reason: unknown): ExitError {
  const why = reason instanceof Error ? errorLine(reason) : 'the lock was not renewed in time';
  const text = `the lock is lost, so the command was killed: ${why}`;
  return new ExitError(EXIT.unknown, `${text}. Check how far the command got before you rerun it`);
}

/** On Windows, cross-spawn finds `npm.cmd` for `npm`, and quotes its arguments for cmd.exe. */
function start(words: string[], detached: boolean, env: NodeJS.ProcessEnv): ChildProcess {
  const [program = '', ...args] = !IS_WINDOWS && ignoresHangUp() ? [...IGNORING, ...words] : words;
  const require = createRequire(import.meta.url);
  const run: typeof spawn = IS_WINDOWS ? require('cross-spawn').spawn : spawn;
  return run(program, args, { stdio: 'inherit', detached, env });
}

/**
 * A shell wrapper that starts the command with SIGHUP ignored. It is needed under `nohup`, since
 * Node.js resets ignored signals in child processes.
 */
const IGNORING = ['sh', '-c', `trap '' HUP; exec "$@"`, 'sh'];

/** Whether this process has a controlling terminal, which programs use for prompts. */
function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r+'));
    return true;
  } catch {
    return false;
  }
}

/**
 * Forwards signals to the command, suspends and resumes together with it, and kills it when the
 * lock is lost or this process ends.
 */
function forwardSignals(
  held: HeldLock,
  guard: CommandGuard,
  onTerminal: boolean,
  signalCommand: (signal: NodeJS.Signals) => void,
): () => void {
  const kill = (): void => signalCommand('SIGKILL');
  const forward = (signal: NodeJS.Signals): void => {
    // Do not forward Ctrl-C and Ctrl-\, which the terminal has already sent to the command.
    const isTyped = signal === 'SIGINT' || signal === 'SIGQUIT';
    if (onTerminal && isTyped && statOf('self')?.isForeground !== false) return;
    signalCommand(signal);
  };
  const stop = (): void => {
    // Suspend the command with SIGSTOP: SIGTSTP has no effect on a process group without a
    // terminal.
    signalCommand('SIGSTOP');
    process.kill(process.pid, 'SIGSTOP');
  };
  const resume = (): void => signalCommand(guard.isHeld ? 'SIGCONT' : 'SIGKILL');
  held.signal.addEventListener('abort', kill, { once: true });
  const handlers = new Map<NodeJS.Signals, (signal: NodeJS.Signals) => void>([
    ['SIGHUP', ignoreSignal],
    ...stopSignals().map((signal) => [signal, forward] as const),
    ['SIGCONT', resume],
  ]);
  // A terminal sends Ctrl-Z to the command itself. One that keeps running is killed by the guard.
  if (!onTerminal) handlers.set('SIGTSTP', stop);
  for (const [signal, handler] of handlers) process.on(signal, handler);
  process.once('exit', kill);
  return () => {
    held.signal.removeEventListener('abort', kill);
    for (const [signal, handler] of handlers) process.off(signal, handler);
    process.off('exit', kill);
  };
}

function lockEnvironment(held: HeldLock, mark: string): NodeJS.ProcessEnv {
  const marks = [process.env['HOLDFAST_LOCK_MARKS'], mark]
    .filter((one) => one !== undefined)
    .join(' ');
  return {
    ...process.env,
    HOLDFAST_LOCK_MARKS: marks,
    HOLDFAST_LOCK_NAME: held.name,
    HOLDFAST_LOCK_SESSION: String(held.session),
    HOLDFAST_LOCK_TOKEN: String(held.token),
  };
}
