/** The requests that go on in the background, until the cluster has responded. */
import { HoldfastError, isRecovered, lineageOf } from '../../base/index.ts';
import type { QueueEntryRef } from '../../registry/schema/index.ts';
import { CallGate } from '../calls/call-gate.ts';
import { SESSION_WINDOW } from '../calls/call-window.ts';
import { overloadError } from '../calls/rejections.ts';
import { NO_SESSION } from '../calls/acting-session.ts';
import { NO_OP, type Prepared, type RegistryCalls } from '../calls/registry-calls.ts';
import type { CommandResult } from '../calls/results.ts';
import { isTemporary, retryWithBackoff } from '../calls/retry-with-backoff.ts';
import { deadlineIn, fixedDeadline, type CallDeadline } from '../time/call-deadline.ts';
import { PendingWork } from '../time/pending-work.ts';
import { sharedController } from '../time/waiting.ts';
import { isOver } from './lock-errors.ts';
import { queuedToken } from './lock-reads.ts';

const TIMEOUT_MS = 5_000;

export class Cleanup {
  /** The calls that take or release a lock, in the foreground and in the background. */
  readonly work: PendingWork = new PendingWork();
  /** Gives up what is still pending. */
  readonly closed: AbortController = sharedController();
  readonly #calls: RegistryCalls;
  /** An attempt's time begins only once it has passed this gate. */
  readonly #gate: CallGate;

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
    this.#gate = new CallGate(calls.environment, SESSION_WINDOW, () =>
      overloadError('timeout', 'release'),
    );
  }

  /** Leaves a lock's queue. The command is idempotent, since a token is never issued twice. */
  release(place: QueueEntryRef): Promise<void> {
    return this.untilRemoved(place, async () => {
      if (this.closed.signal.aborted || this.#calls.sessions.isLeftToCluster(place.session)) return;
      await this.#calls.proposeAs({ type: 'unlock', ...place }, NO_SESSION, this.#deadline(), true);
    });
  }

  /** Removes an entry that a recovery may have kept, which only a break does before its TTL. */
  giveBack({ name, session, token }: QueueEntryRef): void {
    const calls = this.#calls;
    const { clusterId = '' } = calls.link;
    const isOfFormer = isRecovered(clusterId) && token < lineageOf(clusterId).bootstrappedAt;
    if (!isOfFormer || calls.sessions.isLeftToCluster(session)) return;
    const command = {
      type: 'breakLock',
      name,
      token,
      reason: 'released after a recovery',
    } as const;
    void this.persistently(session, async () => {
      const deadline = this.#deadline();
      if ((await queuedToken(calls, name, session, deadline)) !== token) return;
      await calls.propose(command, undefined, deadline, false).catch((error: HoldfastError) => {
        // The entry still waits, and only a holder can be broken.
        throw error.code === 'not-held' ? new HoldfastError('timeout', error.message) : error;
      });
    });
  }

  /**
   * Learns the result of a request with an unknown outcome; undefined if it has failed. A read
   * could overtake the first attempt, but a second attempt is applied after it.
   */
  async resultOf(attempt: Prepared): Promise<CommandResult | undefined> {
    const { command, session, sequence } = attempt;
    let result: CommandResult | undefined;
    const resend = async (): Promise<void> => {
      // This cancels a put that has not arrived: no ordered write takes effect after a later one.
      if (command.type === 'put') await this.#calls.proposeAs(NO_OP, session, this.#deadline());
      ({ result } = await this.#calls.send(attempt, this.#deadline()));
    };
    const isUndecided = async ({ code, outcome }: HoldfastError): Promise<boolean> =>
      outcome === 'unknown' ||
      // Without a sequence number, a denial of the second attempt says nothing about the first.
      (code === 'denied' && sequence === 0) ||
      // Nor does the rejection of a full leader, which comes before the log.
      (code === 'state-full' && (await this.#hasEntry(attempt)));
    await this.persistently(session.session, resend, isUndecided);
    this.#calls.settle(attempt);
    return result;
  }

  /** Whether the session of a `lock`, or of a put with `lock`, is in that lock's queue. */
  async #hasEntry({ command, session }: Prepared): Promise<boolean> {
    if (command.type !== 'lock' && command.type !== 'put') return false;
    const name = command.type === 'lock' ? command.name : command.key;
    return (await queuedToken(this.#calls, name, session.session, this.#deadline())) !== undefined;
  }

  /** Reads why a lock is lost. Returns undefined if it is held, or without a response. */
  readLoss(place: QueueEntryRef, deadline: CallDeadline): Promise<HoldfastError | undefined> {
    return this.#calls.query({ type: 'lockPlace', ...place }, 'linearizable', deadline).then(
      () => undefined,
      (error: unknown) => (isOver(error) ? error : undefined),
    );
  }

  /** Retries `remove` after any error, until the queue entry or its session is gone. */
  untilRemoved(place: QueueEntryRef, remove: () => Promise<void>): Promise<void> {
    // The `unlock` of an entry that is gone may be denied for ever. The query needs no permission.
    const mayRemain = async (): Promise<boolean> => !(await this.readLoss(place, this.#deadline()));
    return this.persistently(place.session, remove, mayRemain);
  }

  /**
   * Like `persistently`, for the end of a session that nobody renews. A slow cluster ends that by
   * itself after the TTL. After an outage the TTL begins again.
   */
  untilExpired(session: number, ttlMs: number, work: () => Promise<void>): Promise<void> {
    const { environment } = this.#calls;
    let sinceMs = environment.now();
    return this.persistently(session, async () => {
      if (environment.now() - sinceMs > ttlMs + TIMEOUT_MS) return;
      await work().catch((error: HoldfastError) => {
        if (error.code !== 'timeout' && error.code !== 'overloaded') sinceMs = environment.now();
        throw error;
      });
    });
  }

  /**
   * Retries the cleanup `work` in a session after transient errors. While that session may be
   * renewed, it also retries after a failed login, and after the errors that `isNeeded` accepts.
   * Never rejects.
   */
  async persistently(
    session: number,
    work: () => Promise<void>,
    isNeeded?: (error: HoldfastError) => boolean | Promise<boolean>,
  ): Promise<void> {
    const { environment, sessions } = this.#calls;
    const attempt = async (): Promise<void> => {
      if (!this.#gate.tryEnter()) await this.#gate.wait(fixedDeadline(environment, Infinity));
      try {
        await work();
      } catch (error) {
        if (isTemporary(error)) throw error;
        if (isOver(error) || !(error instanceof HoldfastError)) return;
        if (error.code === 'closed' || sessions.isGivenUp(session)) return;
        if (error.code === 'not-logged-in' || (await isNeeded?.(error))) throw error;
      } finally {
        this.#gate.leave();
      }
    };
    const retrying = retryWithBackoff(attempt, environment, this.closed.signal, () => true);
    await this.work.add(retrying).catch(() => undefined);
  }

  /** It is a default timeout, so that a release keeps its place behind a backlog of writes. */
  #deadline(): CallDeadline {
    const settings = { requestTimeoutMs: TIMEOUT_MS, maxRequestTimeoutMs: TIMEOUT_MS };
    const client = { environment: this.#calls.environment, settings };
    return deadlineIn(client, undefined, undefined, this.closed.signal);
  }
}
