/** The deadline of a hold in a session that another client renews. */
import { HoldfastError } from '../../base/index.ts';
import type { SessionId } from '../../registry/schema/index.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { fixedDeadline, type CallDeadline } from '../time/call-deadline.ts';
import { pause, type WaitEnd } from '../time/waiting.ts';
import { DRIFT_SHARE } from './client-session.ts';
import { timeLeft } from './renewals.ts';

/** The shortest pause between two reads, unless the deadline is nearer. */
const MIN_PAUSE_MS = 20;

/**
 * Asks the leader how long the session has left, and again whenever half of that has passed. The
 * time counts from when the request was sent, so the deadline comes before the session expires.
 */
export class ForeignDeadline {
  readonly #calls: RegistryCalls;
  readonly #session: SessionId;
  #deadlineMs = Infinity;
  #watch: WaitEnd | undefined = undefined;

  private constructor(calls: RegistryCalls, session: SessionId) {
    this.#calls = calls;
    this.#session = session;
  }

  /** Resolves to undefined if the cluster denies the query. */
  static async read(
    calls: RegistryCalls,
    session: SessionId,
    call: CallDeadline,
  ): Promise<ForeignDeadline | undefined> {
    const deadline = new ForeignDeadline(calls, session);
    try {
      await deadline.#read(call);
    } catch (error) {
      if (!(error instanceof HoldfastError && error.code === 'denied')) throw error;
    }
    return deadline.#deadlineMs === Infinity ? undefined : deadline;
  }

  /** Whether the deadline has passed. The other client may still keep the session open. */
  get hasPassed(): boolean {
    return this.#calls.environment.now() >= this.#deadlineMs;
  }

  /** The time until the deadline. */
  get leftMs(): number {
    return Math.max(0, this.#deadlineMs - this.#calls.environment.now());
  }

  /** Ends `watch` with `session-expired` once the deadline has passed. */
  async follow(watch: WaitEnd): Promise<void> {
    const { environment } = this.#calls;
    const { signal } = watch;
    this.#watch = watch;
    const isOver = (): boolean => (this.check(), watch.error !== undefined);
    while (!isOver()) {
      const { leftMs } = this;
      await pause(Math.min(leftMs, Math.max(leftMs / 2, MIN_PAUSE_MS)), environment, signal);
      if (isOver()) return;
      const call = fixedDeadline(this.#calls.environment, this.leftMs, signal);
      await this.#read(call).catch(() => undefined);
    }
  }

  /** Ends the watch if the deadline has passed, even before its timer fires. */
  check(): void {
    if (!this.hasPassed) return;
    const text = `session ${this.#session} may have ended: this client saw no renewal in time`;
    this.#watch?.end(new HoldfastError('session-expired', `${text}. Treat its locks as lost`));
  }

  async #read(call: CallDeadline): Promise<void> {
    const sentAtMs = this.#calls.environment.now();
    const { remainingMs } = (await timeLeft(this.#calls, this.#session, call)) ?? {
      remainingMs: 0,
    };
    this.#deadlineMs = sentAtMs + remainingMs * (1 - DRIFT_SHARE);
  }
}
