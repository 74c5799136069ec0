import { HoldfastError } from '../../base/index.ts';
import type { ClientSession } from './client-session.ts';
import { TRANSIENT_CODES } from '../link/errors.ts';
import { WaitEnd } from '../time/waiting.ts';
import { endsAlike, type CallDeadline } from '../time/call-deadline.ts';

/** The calls of a burst share a wait for the session, since its timer and closures take 3 KB. */
interface SharedWait {
  readonly first: CallDeadline;
  last: CallDeadline;
  readonly session: Promise<ClientSession>;
}

/**
 * The registry's own session, used by calls that specify none. It is opened by the first call that
 * needs it, and renewed in the background. After it has ended, the next such call opens a new one.
 * A write that may have been applied is never retried in another session.
 */
export class OwnSession {
  readonly #open: () => Promise<ClientSession>;
  #current: ClientSession | undefined = undefined;
  #opening: Promise<ClientSession | undefined> | undefined = undefined;
  #wait: SharedWait | undefined = undefined;
  #closed = false;
  /**
   * The last own session that was used for something that ends with it, such as a lock or an
   * ephemeral key. A write that fails because this session has ended is not retried in a new one.
   */
  #reliedOn: ClientSession | undefined = undefined;

  constructor(open: () => Promise<ClientSession>) {
    this.#open = open;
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
  acquire(deadline: CallDeadline): Promise<ClientSession> {
    const current = this.current();
    if (current !== undefined) return Promise.resolve(current);
    return this.#waitWith(deadline).session.then((session) => {
      // In a busy process, the wait has let only the last deadline grow.
      deadline.extend();
      return session;
    });
  }

  /** Joins the latest wait if that suits the deadline, or else begins one. */
  #waitWith(deadline: CallDeadline): SharedWait {
    const shared = this.#wait;
    if (shared && shared.first.signal === deadline.signal && endsAlike(shared.first, deadline)) {
      if (deadline.deadlineMs > shared.last.deadlineMs) shared.last = deadline;
      return shared;
    }
    const session = this.#waitUntil(deadline, () => wait.last);
    const wait: SharedWait = { first: deadline, last: deadline, session };
    this.#wait = wait;
    return wait;
  }

  async #waitUntil(deadline: CallDeadline, last: () => CallDeadline): Promise<ClientSession> {
    const unsent = 'while it waited for a session, and was not applied';
    const late = `the call timed out ${unsent}: see \`holdfast status\`, or raise \`timeout\``;
    const aborted = `the call was aborted by its signal ${unsent}`;
    const end = new WaitEnd().onAbortOf(
      deadline.signal,
      () => new HoldfastError('aborted', aborted),
    );
    deadline.limit(end, () => new HoldfastError('timeout', late), last);
    try {
      return await this.#acquire(end);
    } finally {
      this.#wait = undefined;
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
