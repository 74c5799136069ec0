/**
 * Starts the guard, a watchdog process for a command that runs under a lock (`lock-guard.ts`), and
 * sends it the lock's deadline after each renewal.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Session } from '../../client/index.ts';
import type { ClientSession } from '../../client/sessions/client-session.ts';
import { elapsedMs, readClocks, type ClockReading } from '../../system/index.ts';
import { EXIT, ExitError } from '../exit.ts';
import { GUARD_READY, type LockedProcesses } from './locked-processes.ts';

export interface GuardOrder {
  readonly target: LockedProcesses;
  /** When the last successful renewal of the lock began. */
  readonly renewedAt: ClockReading;
  /** How long after `renewedAt` the lock is certainly held. */
  readonly heldForMs: number;
}

const GUARD = fileURLToPath(new URL('lock-guard.js', import.meta.url));
const ENDED = 'the watchdog process, which kills the command if the lock is lost, has ended';
const ADVICE = 'check whether it was killed, or a module that NODE_OPTIONS preloads fails';
const RENEWALS_PER_TTL = 6;
/**
 * The fraction of the TTL for which the lock counts as held. The rest allows for clock drift, and
 * on Windows for the time that listing the processes takes.
 */
const SAFE_TTL_SHARE = process.platform === 'win32' ? 0.7 : 0.95;

export class CommandGuard {
  readonly #process: ChildProcess;
  readonly #session: Session;
  readonly #timer: NodeJS.Timeout;
  #target: LockedProcesses | undefined;
  #renewedAt: ClockReading;

  private constructor(guard: ChildProcess, session: Session, openedAt: ClockReading) {
    this.#process = guard;
    this.#session = session;
    this.#renewedAt = openedAt;
    const everyMs = session.ttlMs / RENEWALS_PER_TTL;
    this.#timer = setInterval(() => void this.#renew(), everyMs);
    this.#timer.unref();
  }

  /** Resolves once the guard is ready. `openedAt` is when the request to open the session began. */
  static async start(session: Session, openedAt: ClockReading): Promise<CommandGuard> {
    // Detached into its own POSIX session, the guard gets none of the terminal's signals.
    const guard = spawn(process.execPath, [GUARD], {
      detached: true,
      stdio: ['pipe', 'pipe', 'ignore'],
    });
    guard.stdin.on('error', () => undefined);
    // A module that NODE_OPTIONS preloads runs in the guard, too. It may print, or fail.
    let printed = '';
    for await (const chunk of guard.stdout) if ((printed += chunk).includes(GUARD_READY)) break;
    if (!printed.includes(GUARD_READY))
      throw new ExitError(EXIT.rejected, `${ENDED}, so nothing was locked or run: ${ADVICE}`);
    guard.once('exit', (code) => {
      if (code === 0 || guard.killed) return;
      const risk = 'the lock is kept, but the command outlasts it if holdfast is killed or paused';
      process.stderr.write(`warning: ${ENDED}; ${risk}: ${ADVICE}\n`);
    });
    guard.unref();
    const made = new CommandGuard(guard, session, openedAt);
    await made.#renew();
    return made;
  }

  /** Whether the lock is certainly still held. Time in system suspend counts as elapsed. */
  get isHeld(): boolean {
    return elapsedMs(this.#renewedAt) < this.#heldForMs;
  }

  protect(target: LockedProcesses): void {
    this.#target = target;
    this.#report();
  }

  /**
   * Abandons the session locally, since the command was killed. The session is left to expire on
   * the cluster: releasing the lock would skip the lock-delay, the pause before the next holder
   * gets it.
   */
  lose(): void {
    // `expire` is not part of the public `Session`, since users have no reason to call it.
    (this.#session as ClientSession).expire();
  }

  /** Stops the renewals and the guard process. The command has ended by then. */
  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#process.kill('SIGKILL');
  }

  get #heldForMs(): number {
    return this.#session.ttlMs * SAFE_TTL_SHARE;
  }

  async #renew(): Promise<void> {
    const askedAt = readClocks();
    try {
      await this.#session.keepAlive();
      this.#renewedAt = askedAt;
      this.#report();
    } catch {
      // Ignore a failed renewal, since the next may succeed. Until then the watchdog process keeps
      // the previous deadline.
    }
  }

  #report(): void {
    if (this.#target === undefined) return;
    const order: GuardOrder = {
      target: this.#target,
      renewedAt: this.#renewedAt,
      heldForMs: this.#heldForMs,
    };
    this.#process.stdin?.write(`${JSON.stringify(order)}\n`);
  }
}
