import { HoldfastError, supports, utf8ToByteString, STOP_STEP_MS } from '../../base/index.ts';
import {
  encodeSessionMetadata,
  isBatchable,
  type RegistryCommand,
  type SessionId,
  type SessionRequest,
} from '../../registry/schema/index.ts';
import { CallGate } from '../calls/call-gate.ts';
import { SESSION_WINDOW } from '../calls/call-window.ts';
import { throwAsUnknown } from '../link/errors.ts';
import { SessionClock } from '../time/session-clock.ts';
import { sessionIdOf } from '../values/arguments.ts';
import { readTtl } from '../values/ttl.ts';
import { knownOptions } from '../values/option-names.ts';
import { encodeMetadata } from '../values/records.ts';
import { ClientSession, type LockCall, RENEWALS_PER_TTL } from './client-session.ts';
import { describeClient, DescribedMetadata } from './describe-client.ts';
import { OpeningCommand } from './opening-command.ts';
import { OwnSession } from './own-session.ts';
import { Renewals, renewLeases } from './renewals.ts';
import type { SessionOptions, SessionRef } from '../api/sessions.ts';
import {
  type ActingSession,
  type ClientSessions,
  type FirstOutcome,
  type OpenedWithLock,
  NO_SESSION,
} from '../calls/acting-session.ts';
import { resultOf } from '../calls/results.ts';
import type { Applied, RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';

/**
 * The fraction of the client's `requestTimeout` that one attempt to open the registry's own session
 * may take. The rest lets a waiting write report why the attempt failed, instead of timing out.
 */
const OPENING_SHARE = 0.9;
/**
 * Maximum length of the label of a session opened for a lock or an election. The label contains the
 * lock's name, and is truncated to this length.
 */
export const MAX_LABEL_LENGTH = 256;
/**
 * How long writes are sent without a session, and so without deduplication, after opening a session
 * failed with `overloaded`.
 */
const FULL_PAUSE_MS = 1_000;

/** Opens sessions, and chooses the session in which a command is sent. */
export class SessionChoice implements ClientSessions {
  readonly #calls: RegistryCalls;
  readonly #clock: SessionClock<ClientSession>;
  readonly #renewals: Renewals;
  readonly #lock: LockCall;
  readonly #own: OwnSession;
  readonly #metadata: DescribedMetadata;
  readonly #openings: CallGate;
  #fullUntilMs = -Infinity;

  constructor(calls: RegistryCalls, lock: LockCall) {
    this.#lock = lock;
    const { environment, link } = calls;
    this.#calls = calls;
    this.#metadata = new DescribedMetadata(calls);
    this.#clock = new SessionClock(environment);
    this.#renewals = new Renewals(calls, () => this.#clock.leases());
    this.#openings = new CallGate(environment, SESSION_WINDOW, () =>
      calls.outage.rejection('timeout', 'call'),
    );
    link.onArrival(this.#clock.check);
    link.onRestore?.(() => {
      for (const session of this.#clock.leases()) session.lostInRestore();
    });
    this.#own = new OwnSession(() =>
      this.#open(this.#ownRequest, true, calls.deadline(undefined).part(OPENING_SHARE)),
    );
  }

  find(id: number): ClientSession | undefined {
    return this.#clock.find(id);
  }

  leaveToCluster(id: number): void {
    this.#clock.leaveToCluster(id);
    this.#clock.find(id)?.abandon();
  }

  isLeftToCluster(id: number): boolean {
    return this.#clock.isLeftToCluster(id);
  }

  isGivenUp(id: number): boolean {
    return this.#clock.isGivenUp(id);
  }

  get own(): SessionId | undefined {
    return this.#own.current()?.id;
  }

  sessionFor(
    ref: SessionRef | undefined,
    deadline: CallDeadline,
    needed: boolean,
  ): ActingSession | Promise<ActingSession> {
    if (ref instanceof ClientSession) return ref;
    if (ref !== undefined) {
      const session = sessionIdOf(ref);
      // Look the id up among this client's sessions, so that their writes get sequence numbers.
      return this.#clock.find(session) ?? { ...NO_SESSION, session };
    }
    const isNumbered = this.#calls.settings.exactlyOnce || needed;
    const own = this.#own.current();
    if (needed) return own === undefined ? this.#openReliedOn(deadline) : this.#relyOn(own);
    if (own === undefined) return isNumbered ? this.#ownOrNone(deadline) : NO_SESSION;
    return isNumbered ? own : { ...NO_SESSION, session: own.session };
  }

  /**
   * Returns the registry's own session. Returns `NO_SESSION` while the cluster is too full to open
   * one, so that the write is still sent, but without deduplication.
   */
  async #ownOrNone(deadline: CallDeadline): Promise<ActingSession> {
    const { environment } = this.#calls;
    if (environment.now() < this.#fullUntilMs) return NO_SESSION;
    try {
      return await this.#own.acquire(deadline);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'overloaded') throw error;
      this.#fullUntilMs = environment.now() + FULL_PAUSE_MS;
      return NO_SESSION;
    }
  }

  /**
   * The registry's own session sets `trapExits`. Otherwise the removal of one linked table entry
   * would end the session and everything it owns, although the user never chose to use a session.
   */
  get #ownRequest(): SessionRequest {
    return this.#requestOf({ label: 'holdfast client', trapExits: true });
  }

  #relyOn(own: ClientSession): ClientSession {
    this.#own.relyOn(own);
    return own;
  }

  async #openReliedOn(deadline: CallDeadline): Promise<ClientSession> {
    return this.#relyOn(await this.#own.acquire(deadline));
  }

  sessionAfter(
    error: unknown,
    failed: ActingSession,
    deadline: CallDeadline,
  ): Promise<ActingSession> | undefined {
    if (!(error instanceof HoldfastError) || !(failed instanceof ClientSession)) return undefined;
    if (error.code !== 'session-expired' || error.outcome !== 'not-applied') return undefined;
    return !failed.isLive && this.#own.isReplaceable(failed)
      ? this.#ownOrNone(deadline)
      : undefined;
  }

  async open(options: SessionOptions): Promise<ClientSession> {
    const request = this.#requestOf(options);
    const deadline = this.#calls.deadline(options);
    return await this.#openInTurn(request, options.keepAlive !== false, deadline, true);
  }

  async #openInTurn(
    request: SessionRequest,
    keepAlive: boolean,
    deadline: CallDeadline,
    isPatient = false,
  ): Promise<ClientSession> {
    let sentAtMs: number | undefined;
    if (!this.#openings.tryEnter()) {
      sentAtMs = await this.#openings.wait(deadline, isPatient);
      await this.#calls.yieldToWrites(deadline);
    }
    try {
      return await this.#open(request, keepAlive, deadline);
    } finally {
      this.#openings.leave(deadline, sentAtMs);
    }
  }

  #requestOf(options: SessionOptions): SessionRequest {
    knownOptions('session', options);
    const { ttl } = options;
    return {
      ttlMs: ttl === undefined ? this.#calls.settings.sessionTtlMs : readTtl(ttl),
      label: utf8ToByteString(options.label ?? ''),
      metadata: encodeMetadata(options.metadata),
      trapExits: options.trapExits === true,
    };
  }

  async openWithLock(
    options: Pick<SessionOptions, 'label' | 'ttl'>,
    command: RegistryCommand,
    deadline: CallDeadline,
    cleanUp: (undo: () => Promise<void>, ttlMs: number) => Promise<void>,
  ): Promise<OpenedWithLock> {
    const request = this.#requestOf(options);
    const opening = this.#openingCommand(request, command);
    if (opening === undefined) {
      return { session: await this.#openInTurn(request, true, deadline), first: undefined };
    }
    const outcome = await opening.send(deadline);
    let session: ClientSession | undefined;
    try {
      if (outcome.type === 'abandoned') throw outcome.error;
      session = await this.#sessionOf(opening, deadline);
    } catch (error) {
      await cleanUp(() => opening.undo(), opening.opening.request.ttlMs);
      throw error;
    }
    if (session === undefined) {
      if (outcome.type === 'failed') throw outcome.error;
      return { session: await this.#openInTurn(request, true, deadline), first: undefined };
    }
    if (outcome.type === 'unsent') return { session, first: undefined };
    return { session, first: outcome.type === 'applied' ? outcome.applied : outcome.error };
  }

  openOwnWith(command: RegistryCommand, deadline: CallDeadline): Promise<FirstOutcome> | undefined {
    if (!this.#own.isMissing) return undefined;
    const { settings, environment, knownRevision } = this.#calls;
    if (!settings.exactlyOnce || environment.now() < this.#fullUntilMs) return undefined;
    // Without a revision, the registry may have to treat a retry as a late duplicate.
    if (knownRevision === 0 || !isBatchable(command)) return undefined;
    const opening = this.#openingCommand(this.#ownRequest, command);
    if (opening === undefined) return undefined;
    const outcome = opening.send(deadline);
    const session = outcome.then(() => this.#sessionOf(opening, deadline));
    return this.#own.adopt(session.catch(() => undefined)).then(() => outcome);
  }

  /** Returns undefined unless the cluster is known to support opening commands. */
  #openingCommand(wanted: SessionRequest, command: RegistryCommand): OpeningCommand | undefined {
    if (!supports(this.#calls.link.level ?? 0, 'openingCommands')) return undefined;
    // In an outage `openSession` fails first, so the command itself is certainly not applied.
    if (this.#calls.link.isLeaderless === true) return undefined;
    const metadata = this.#metadata.of(wanted.metadata);
    return new OpeningCommand(this.#calls, { ...wanted, metadata }, command);
  }

  /** Returns the session that a command has opened; undefined if it has none, or that has ended. */
  async #sessionOf(
    { grant, begunAtMs, opening }: OpeningCommand,
    deadline: CallDeadline,
  ): Promise<ClientSession | undefined> {
    if (grant === undefined) return undefined;
    let sentAtMs = begunAtMs;
    if (this.#calls.environment.now() - sentAtMs > grant.ttlMs / RENEWALS_PER_TTL) {
      const renewal = await renewLeases(this.#calls, [grant.id], deadline).catch(throwAsUnknown);
      if (renewal.areOpen[0] !== true) return undefined;
      ({ sentAtMs } = renewal);
    }
    const opened = { ...grant, sentAtMs, keepAlive: true, trapExits: opening.request.trapExits };
    const session = new ClientSession(this.#calls, this.#clock, this.#renewals, this.#lock, opened);
    // The opening command had the first number.
    session.sequencer.settle(session.sequencer.next()!);
    return session;
  }

  async close(lastUse: Promise<void>): Promise<void> {
    try {
      const { requestTimeoutMs } = this.#calls.settings;
      await this.#own.close(Math.min(STOP_STEP_MS.closeSession, requestTimeoutMs));
    } catch {
      // The cluster cannot be reached: the session expires there after its TTL.
    }
    await lastUse;
    this.#clock.close();
  }

  /**
   * Opens a session. The command is retried without deduplication: a duplicate session does no
   * harm, and expires after its TTL.
   */
  async #open(
    wanted: SessionRequest,
    keepAlive: boolean,
    deadline: CallDeadline,
  ): Promise<ClientSession> {
    const applied = await this.#propose(wanted, deadline);
    const { session: id, ttlMs } = resultOf(applied.result, 'session');
    let { sentAtMs } = applied;
    // Renew at once if the command took long, for example during a leader election. The TTL counts
    // from when the command was sent, so little of it would be left.
    if (this.#calls.environment.now() - sentAtMs > ttlMs / RENEWALS_PER_TTL) {
      ({ sentAtMs } = await renewLeases(this.#calls, [id], deadline).catch(throwAsUnknown));
    }
    return new ClientSession(this.#calls, this.#clock, this.#renewals, this.#lock, {
      id,
      ttlMs,
      sentAtMs,
      keepAlive,
      trapExits: wanted.trapExits,
    });
  }

  /**
   * Sends `openSession` with a description of this client in the metadata. Retries without the
   * description if that exceeds the cluster's size limit.
   */
  async #propose(wanted: SessionRequest, deadline: CallDeadline): Promise<Applied> {
    const { metadata } = wanted;
    const client = describeClient(this.#calls);
    const plain = {
      type: 'openSession',
      ...wanted,
      metadata: encodeSessionMetadata({ metadata }),
    } as const;
    if (client === undefined) return this.#calls.proposeAs(plain, NO_SESSION, deadline, true);
    const described = { ...plain, metadata: encodeSessionMetadata({ client, metadata }) };
    try {
      return await this.#calls.proposeAs(described, NO_SESSION, deadline, true);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'too-large') throw error;
      return await this.#calls.proposeAs(plain, NO_SESSION, deadline, true);
    }
  }
}
