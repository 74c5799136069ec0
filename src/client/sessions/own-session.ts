import { HoldfastError } from '../../base/index.ts';
import type { ClientSession } from './client-session.ts';
import { TRANSIENT_CODES } from '../link/errors.ts';
import { WaitEnd } from '../time/waiting.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { endAt, type CallDeadline } from '../time/call-deadline.ts';

/**
 * The registry's own session, used by calls that specify none. It is opened by the first call that
 * needs it, and renewed in the background. After it has ended, the next such call opens a new one.
 * A write that may have been applied is never retried in another session.
 */
export class OwnSession {
  readonly #open: () => Promise<ClientSession>;
  readonly #environment: ClientEnvironment;
  #current: ClientSession | undefined = undefined;
  #opening: Promise<ClientSession | undefined> | undefined = undefined;
  #closed = false;
  /**
   * The last own session that was used for something that ends with it, such as a lock or an
   * ephemeral key. A write that fails because this session has ended is not retried in a new one.
   */
  #reliedOn: ClientSession | undefined = undefined;

  constructor(open: () => Promise<ClientSession>, environment: ClientEnvironment) {
    this.#open = open;
    this.#environment = environment;
  }

  /** Whether the next call that needs the session has to open it. */
  get isMissing(): boolean {
    return this.#opening === undefined && this.#current?.isLive !== true;
  }

  /** Returns the live session, or undefined when there is none. */
  current(): ClientSession | undefined {
    return this.#current?.isLive === true ? this.#current : undefined;
  }

  /**
   * Returns the live session, opening one if necessary. Errors have the outcome `not-applied`,
   * since the write that needed the session was never sent.
   */
  async acquire(deadline: CallDeadline): Promise<ClientSession> {
    const unsent = 'while it waited for a session, and was not applied';
    const late = `the call timed out ${unsent}: see \`holdfast status\`, or raise \`timeout\``;
    const aborted = `the call was aborted by its signal ${unsent}`;
    const end = new WaitEnd().onAbortOf(
      deadline.signal,
      () => new HoldfastError('aborted', aborted),
    );
    endAt(deadline, end, this.#environment, () => new HoldfastError('timeout', late));
    try {
      return await this.#acquire(end);
    } finally {
      end.dispose();
    }
  }

  /** Marks a session as used for locks or ephemeral keys, which end with it. */
  relyOn(session: ClientSession): void {
    this.#reliedOn = session;
  }

  /**
   * Whether `session` can be replaced silently after it has ended: it was never used for locks or
   * ephemeral keys, so nothing is lost.
   */
  isReplaceable(session: ClientSession): boolean {
    return this.#reliedOn !== session;
  }

  async close(timeoutMs: number): Promise<void> {
    this.#closed = true;
    const session = this.#current;
    this.#current = undefined;
    if (session?.isLive === true) await session.close({ timeout: timeoutMs });
  }

  async #acquire(end: WaitEnd): Promise<ClientSession> {
    let lastError: HoldfastError | undefined;
    for (;;) {
      const current = this.current();
      if (current !== undefined) return current;
      if (end.error !== undefined) throw lastError ?? end.error;
      try {
        const opened = await end.race(this.#opening ?? this.adopt(this.#open()));
        if (opened !== undefined) return opened;
      } catch (error) {
        // Report why no session could be opened, in preference to a plain timeout.
        const now = openingError(error, end);
        if (end.error === error && now.code === 'timeout') throw lastError ?? now;
        lastError = now;
        // Do not retry once the registry or its link is closed. Attempts would fail at once and
        // keep the event loop busy, so the timer that ends the wait could never fire.
        const isFinal = this.#closed || now.code === 'closed' || !TRANSIENT_CODES.has(now.code);
        if (end.error === error || isFinal) throw lastError;
      }
    }
  }

  /** Takes the session that `opening` yields, if any. Calls that need one wait until then. */
  adopt(opening: Promise<ClientSession | undefined>): Promise<ClientSession | undefined> {
    this.#opening = opening.then(
      (session) => {
        this.#opening = undefined;
        if (session === undefined) return undefined;
        session.isOwn = true;
        if (this.#closed) session.abandon();
        else this.#current = session;
        return session;
      },
      (error: unknown) => {
        this.#opening = undefined;
        throw error;
      },
    );
    return this.#opening;
  }
}

/** Returns the error for a write that was not sent because no session could be opened. */
function openingError(error: unknown, end: WaitEnd): HoldfastError {
  if (!(error instanceof HoldfastError)) throw error;
  if (error === end.error) return error;
  const { code, message, leader, fields } = error;
  // The new error has the outcome `not-applied`: even if a session was opened, no write was sent.
  const text = code === 'closed' ? message : `cannot open a session for the write: ${message}`;
  const options = { cause: error, fields, ...(leader === undefined ? {} : { leader }) };
  return new HoldfastError(code, text, options);
}
