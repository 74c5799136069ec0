/** Starts the guard of a command, and tells it until when the command's lock is held. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Session } from '../client/index.ts';
import type { ClientSession } from '../client/sessions/client-session.ts';
import { elapsedMs, machineMoment, type MachineMoment } from '../system/index.ts';
import type { LockedProcesses } from './locked-processes.ts';

export interface GuardOrder {
  readonly target: LockedProcesses;
  /** When the last successful renewal of the lock began. */
  readonly renewedAt: MachineMoment;
  /** For how long after that the lock is certainly held. */
  readonly heldForMs: number;
}

const GUARD = fileURLToPath(new URL('lock-guard.js', import.meta.url));
const RENEWALS_PER_TTL = 6;
/** Clocks run at slightly different rates. */
const SURE_SHARE = 0.95;

export class CommandGuard {
  readonly #process: ChildProcess;
  readonly #session: Session;
  readonly #timer: NodeJS.Timeout;
  #target: LockedProcesses | undefined;
  #renewedAt: MachineMoment;

  private constructor(guard: ChildProcess, session: Session, openedAt: MachineMoment) {
    this.#process = guard;
    this.#session = session;
    this.#renewedAt = openedAt;
    const everyMs = session.ttlMs / RENEWALS_PER_TTL;
    this.#timer = setInterval(() => void this.#renew(), everyMs);
    this.#timer.unref();
  }

  /** Resolves once the guard watches. `openedAt` is when the opening of the session began. */
  static async start(session: Session, openedAt: MachineMoment): Promise<CommandGuard> {
    // In a session of its own, it gets none of the signals that a terminal sends.
    const guard = spawn(process.execPath, [GUARD], {
      detached: true,
      stdio: ['pipe', 'pipe', 'ignore'],
    });
    guard.stdin.on('error', () => undefined);
    await once(guard.stdout, 'data');
    guard.unref();
    guard.stdout.destroy();
    const made = new CommandGuard(guard, session, openedAt);
    await made.#renew();
    return made;
  }

  /** Whether the lock has certainly not ended yet, also counting time that passed asleep. */
  get isHeld(): boolean {
    return elapsedMs(this.#renewedAt) < this.#heldForMs;
  }

  protect(target: LockedProcesses): void {
    this.#target = target;
    this.#report();
  }

  /**
   * Ends the session here, since the command was killed. It expires on the cluster, where a release
   * would skip the lock-delay.
   */
  lose(): void {
    // Not part of `Session`: users have no reason to give a session up that way.
    (this.#session as ClientSession).expire();
  }

  /** The command has ended. */
  end(): void {
    clearInterval(this.#timer);
    this.#process.kill('SIGKILL');
  }

  get #heldForMs(): number {
    return this.#session.ttlMs * SURE_SHARE;
  }

  async #renew(): Promise<void> {
    const askedAt = machineMoment();
    try {
      await this.#session.keepAlive();
      this.#renewedAt = askedAt;
      this.#report();
    } catch {
      // The next attempt may succeed. Until then the guard knows how long the lock is held.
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
