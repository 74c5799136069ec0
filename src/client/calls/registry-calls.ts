import {
  fieldsOf,
  HoldfastError,
  KIB,
  supports,
  utf8ToByteString,
  type Consistency,
  type ErrorFields,
} from '../../base/index.ts';
import {
  decodeQueryResponse,
  decodeCommand,
  decodeResult,
  encodeCommand,
  isBatchable,
  lengthHint,
  splitOpened,
  type RegistryCommand,
  type RegistryQuery,
  type SessionId,
} from '../../registry/schema/index.ts';
import type { DirectReads } from '../../protocol/index.ts';
import { noteCall } from './call-notice.ts';
import { withCaller } from './caller-trace.ts';
import { isEssential, WORKER_SESSIONS } from './essential-writes.ts';
import { readResponse } from '../link/errors.ts';
import type { CallOutcome, Link, LinkResult, LinkCall } from '../link/link.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { pause } from '../time/waiting.ts';
import { consistencyOf } from '../values/arguments.ts';
import { callTimeoutMs, type KindOfCall } from '../values/option-names.ts';
import { withRemedy } from '../link/limit-remedy.ts';
import { textOf } from '../values/records.ts';
import type { RegistrySettings } from '../values/settings.ts';
import type { CallOptions } from '../api/common.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { SessionRef } from '../api/sessions.ts';
import type { ActingSession, ClientSessions, FirstOutcome } from './acting-session.ts';
import { Outage } from './rejections.ts';
import { type Applied, resultOf, type QueryResult, unexpectedResult } from './results.ts';
import { deadlineIn, type CallDeadline } from '../time/call-deadline.ts';
import { dependsOnOtherSession } from './other-sessions.ts';
import { isWindowFull, ProposalCall, type InDoubtHandler, type Prepared } from './proposal-call.ts';
import { QuerySender } from './query-sender.ts';
import { RunningFunctions } from './running-functions.ts';
import { WriteQueue, type Numbered } from './write-queue.ts';

/**
 * Error codes that the registry does not cache for deduplication. After such an error, an earlier
 * attempt of the same write may still have been applied, or may be applied later.
 */
const UNCACHED_ERRORS: ReadonlySet<string> = new Set([
  'session-expired',
  'sequence-too-old',
  'overloaded',
]);
/** The predecessor of an ordered write that follows no unfinished one. */
const FIRST = { session: 0 as SessionId, sequence: 0 };
/** The command of a tombstone. */
export const NO_OP: RegistryCommand = { type: 'txn', compares: [], success: [], failure: [] };

export type { Applied, Prepared };

/**
 * Sends the commands and queries of a registry client. Locks, maps, tables, watches and sessions
 * share one instance. `docs/internals/decisions/exactly-once.md` lists which layer retries what.
 */
export class RegistryCalls {
  readonly functions: RunningFunctions;
  readonly link: Link;
  readonly environment: ClientEnvironment;
  readonly settings: RegistrySettings;
  readonly sessions: ClientSessions;
  /** The highest revision seen in any response. */
  seenRevision = 0;
  /** The revision in the last response of the current cluster. */
  #lastRevision = 0;
  readonly #writes: WriteQueue;
  readonly #queries = new QuerySender(this);
  readonly outage: Outage = new Outage();
  /** The results that `send` has received. */
  readonly #resent = new WeakMap<Prepared, Applied>();

  constructor(
    link: Link,
    environment: ClientEnvironment,
    settings: RegistrySettings,
    sessionsOf: (calls: RegistryCalls) => ClientSessions,
  ) {
    this.link = link;
    this.environment = environment;
    this.functions = new RunningFunctions(environment);
    this.settings = settings;
    this.#writes = this.#newQueue();
    link.onRestore?.(() => {
      this.#lastRevision = 0;
      this.#writes.forgetAbandoned();
    });
    this.sessions = sessionsOf(this);
  }

  /** A recent revision of the current cluster; 0 if the client knows none. */
  get knownRevision(): number {
    return Math.max(this.#lastRevision, this.link.revision ?? 0);
  }

  /** Checks the names of a call's options, and returns the call's deadline. */
  deadline(options: CallOptions | undefined, kind?: KindOfCall): CallDeadline {
    noteCall();
    return deadlineIn(this, callTimeoutMs(options, kind), options?.signal);
  }

  /**
   * Sends a command in the given session, else in the registry's own. A write that is rejected
   * because the registry's own session has ended was not applied, and is retried once in a new
   * session. It fails instead if the old session was used for locks or ephemeral keys, since those
   * are gone.
   */
  propose(
    command: RegistryCommand,
    ref: SessionRef | undefined,
    deadline: CallDeadline,
    needsSession: boolean,
  ): Promise<Applied> {
    return this.proposeFor(command, ref, deadline, needsSession, identity);
  }

  /** Like `propose`, but converts the command's result with `read`. Never throws synchronously. */
  proposeFor<T>(
    command: RegistryCommand,
    ref: SessionRef | undefined,
    deadline: CallDeadline,
    needsSession: boolean,
    read: (applied: Applied) => T,
  ): Promise<T> {
    try {
      // An earlier write might need the own session, and would then wait for this one.
      if (ref === undefined && !needsSession && this.#writes.isEmpty) {
        const first = this.sessions.openOwnWith(command, deadline);
        if (first !== undefined) return this.#afterOpening(first, command, deadline).then(read);
      }
      const session = this.sessions.sessionFor(ref, deadline, needsSession);
      const mayMove = ref === undefined;
      if (!(session instanceof Promise)) {
        return this.#begin(command, session, deadline, read, mayMove);
      }
      const begin = (found: ActingSession): Promise<T> =>
        this.#begin(command, found, deadline, read, mayMove);
      return this.#writes.reserve(session, begin, lengthHint(command));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Rejects a new write if it could not finish behind the backlog. Call it before any encoding and
   * outside of `async` functions: those make a rejection cost half as much as a served write, and
   * twice the capacity then leaves 0.02 of the rate.
   */
  rejection(options: CallOptions | undefined): Promise<never> | undefined {
    if (!this.#writes.isOverloaded) return undefined;
    try {
      return this.#writes.rejection(this.deadline(options));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Finishes a write that opens the own session. Later writes cannot name it, so they wait. */
  #afterOpening(
    first: Promise<FirstOutcome>,
    command: RegistryCommand,
    deadline: CallDeadline,
  ): Promise<Applied> {
    return this.#writes.reserve(first, async (outcome) => {
      if (outcome.type === 'applied') return outcome.applied;
      if (outcome.type === 'unsent') return await this.propose(command, undefined, deadline, false);
      if (outcome.type === 'abandoned')
        this.#writes.abandon({ session: outcome.acting, sequence: 1 });
      throw outcome.error;
    });
  }

  /**
   * Calls `use` with the session of `ClientSessions.sessionFor`. The writes that `use` makes before
   * it returns keep the order of this call, even if the session has to be opened first.
   */
  inSession<T>(
    ref: SessionRef | undefined,
    deadline: CallDeadline,
    needed: boolean,
    use: (session: ActingSession) => Promise<T>,
  ): Promise<T> {
    const session = this.sessions.sessionFor(ref, deadline, needed);
    return session instanceof Promise ? this.after(session, use) : use(session);
  }

  /** Calls `use` once `needed` has resolved. Its writes keep the order of this call. */
  after<V, T>(needed: Promise<V>, use: (value: V) => Promise<T>): Promise<T> {
    return this.#writes.reserve(needed, use);
  }

  /** Lets later writes wait, within their own timeouts, until a watch has started or failed. */
  holdWritesFor(started: Promise<unknown>): void {
    this.after(started, () => started).catch(() => undefined);
  }

  /**
   * Sends a command in exactly this session. Unlike `propose`, never retries it in a new session.
   */
  proposeAs(
    command: RegistryCommand,
    session: ActingSession,
    deadline: CallDeadline,
    repeatable = false,
    onInDoubt?: InDoubtHandler,
  ): Promise<Applied> {
    return this.#begin(command, session, deadline, identity, false, repeatable, onInDoubt);
  }

  #begin<T>(
    command: RegistryCommand,
    session: ActingSession,
    deadline: CallDeadline,
    read: (applied: Applied) => T,
    mayMove: boolean,
    repeatable = false,
    onInDoubt?: InDoubtHandler,
  ): Promise<T> {
    // The opening of a session takes no turn, because earlier writes may wait for that session.
    let queue = command.type === 'openSession' ? this.#newQueue() : this.#writes;
    if (WORKER_SESSIONS.has(session)) queue.shorten();
    if (queue.isOverloaded) {
      const rejection = isEssential(command, session) ? undefined : queue.rejection(deadline);
      if (rejection !== undefined) return rejection;
      // A worker sends one command at a time, so behind the backlog it would hardly run any jobs.
      // Behind a long batch it must not, since all writes of its handlers would fail.
      const { backlogMs } = queue;
      const mayPass = backlogMs > 0 && backlogMs < this.settings.requestTimeoutMs;
      if (mayPass && WORKER_SESSIONS.has(session)) queue = this.#newQueue();
    }
    const proposal = { command, session, deadline, repeatable, read, mayMove, onInDoubt };
    const call = new Promise<T>((resolve, reject) => {
      new ProposalCall(this, queue, proposal, resolve, reject).begin();
    });
    return withCaller(call);
  }

  /**
   * Waits about as long as a new write would, within half of the time that is left. Sessions that
   * open faster than the queue moves would only have their writes rejected.
   */
  async yieldToWrites({ deadlineMs, signal }: CallDeadline): Promise<void> {
    const waitMs = Math.min(this.#writes.waitMs, (deadlineMs - this.environment.now()) / 2);
    if (waitMs > 0) await pause(waitMs, this.environment, signal);
  }

  #newQueue(): WriteQueue {
    return new WriteQueue(
      this.environment,
      (one) => one.session.unopened?.cancel() ?? this.sendTombstone(one),
      this.outage,
    );
  }

  /** Encodes an attempt of a command, which the registry executes only after the write `after`. */
  encode(
    command: RegistryCommand,
    session: ActingSession,
    sequence: number,
    after: Numbered | undefined,
  ): Prepared {
    const { sequencer, unopened } = session;
    const settled = sequencer === undefined ? 0 : sequencer.acknowledged;
    // The number of a tombstone is settled already.
    const acknowledged = sequence > 0 && settled >= sequence ? sequence - 1 : settled;
    const node = utf8ToByteString(this.link.nodeId);
    const isOrdered =
      (sequence > 0 || after !== undefined) && supports(this.link.level ?? 0, 'orderedWrites');
    const named = after && { session: after.session.session, sequence: after.sequence };
    const header = isOrdered
      ? { session: session.session, sequence, acknowledged, node, after: named ?? FIRST }
      : { session: session.session, sequence, acknowledged, node };
    const bytes = encodeCommand(
      unopened ? { ...header, opening: unopened.opening } : header,
      command,
    );
    return { bytes, command: withinBytes(command, bytes), node, session, sequence, isOrdered };
  }

  /**
   * Learns the result of a write whose outcome was unknown, by sending it again. The caller must
   * call `settle` once it will not resend the command.
   */
  async send(prepared: Prepared, deadline: CallDeadline): Promise<Applied> {
    const known = this.#resent.get(prepared);
    if (known !== undefined) return known;
    const { command, session, sequence, isOrdered } = prepared;
    // The predecessor may never get a result. Other writes decide only one that has a number.
    const isAlone = isOrdered && (sequence === 0 || !this.#writes.hasOrdered);
    const attempt = isAlone ? this.encode(command, session, sequence, undefined) : prepared;
    const response = await this.link.call(this.#callWith(attempt, deadline, false));
    const applied = this.appliedBy(attempt, response);
    // Release the number now: the caller's next write may be behind one that waits for a number.
    this.#resent.set(prepared, applied);
    this.settle(prepared);
    return applied;
  }

  /** Resolves once an abandoned write has taken effect, or never will. */
  async sendTombstone({ session, sequence }: Numbered): Promise<void> {
    const deadline = this.deadline(undefined);
    const tombstone = this.encode(NO_OP, session, sequence, undefined);
    const { response } = await this.link.call(this.#callWith(tombstone, deadline, true));
    if (response.type !== 'ok') throw unexpectedResult(response.type);
    const result = readResponse(decodeResult, response.payload);
    if (session.unopened) session.unopened.grant = splitOpened(response.payload)?.session;
    if (result.type !== 'error') return;
    const [{ code }, fields] = [result, fieldsOf(result)];
    // Any other error, even `session-expired`, may be the cached result of the abandoned write.
    if (code === 'not-logged-in' || isWindowFull(code, fields)) {
      throw new HoldfastError(code, withRemedy(textOf(result.message)), { fields });
    }
  }

  /** Like `send`, but reports to `outcome` instead of creating a promise. */
  beginSending(
    prepared: Prepared,
    deadline: CallDeadline,
    repeatable: boolean,
    outcome: CallOutcome,
  ): void {
    const isOrdered = prepared.isOrdered && prepared.sequence > 0;
    this.link.begin(this.#callWith(prepared, deadline, repeatable, isOrdered), outcome);
  }

  #callWith(
    prepared: Prepared,
    deadline: CallDeadline,
    repeatable: boolean,
    isOrdered = false,
  ): LinkCall {
    return {
      request: { type: 'propose', command: prepared.bytes },
      repeatable: repeatable || prepared.sequence > 0,
      joins: prepared.sequence > 0 && isBatchable(prepared.command),
      isOrdered,
      isEssential: isEssential(prepared.command, prepared.session),
      deadline,
    };
  }

  /** Decodes the result from the response to a command. Throws if the command was rejected. */
  appliedBy(prepared: Prepared, { response, sentAtMs, wasInDoubt }: LinkResult): Applied {
    if (response.type !== 'ok') throw unexpectedResult(response.type, 'unknown');
    const result = readResponse(decodeResult, response.payload, 'unknown', prepared);
    const { unopened } = prepared.session;
    if (unopened) unopened.grant = splitOpened(response.payload)?.session;
    if (result.type !== 'error') {
      this.noteRevision(result.revision);
      return { result, sentAtMs };
    }
    const { code, message } = result;
    // If the registry caches this error for deduplication, any earlier attempt with the same
    // sequence number got the same error, so none was applied.
    const isNumbered = prepared.sequence > 0 || unopened?.grant !== undefined;
    const isCached = isNumbered && !UNCACHED_ERRORS.has(code);
    const outcome = wasInDoubt && !isCached ? 'unknown' : 'not-applied';
    const isOwnEnd = code === 'session-expired' && !dependsOnOtherSession(prepared.command);
    if (isOwnEnd) prepared.session.gone();
    const fields = fieldsOf(result);
    const ofWrite = prepared.command.type === 'lock' ? {} : fields;
    const text = withRemedy(this.#withHint(textOf(message), ofWrite), fields);
    throw new HoldfastError(code, text, { outcome, fields });
  }

  /**
   * Adds a hint to the message of a write that a lock blocked, if the lock holder is another
   * session of this same client.
   */
  #withHint(message: string, { holder }: ErrorFields): string {
    if (holder === undefined || this.sessions.find(holder) === undefined) return message;
    const remedy = `to write as its holder, pass { session: ${holder} }`;
    return `${message}. This client opened that session: ${remedy}`;
  }

  /** Releases a command's sequence number: no further attempt will use it. */
  settle(prepared: Prepared): void {
    if (prepared.sequence > 0) prepared.session.sequencer?.settle(prepared.sequence);
  }

  query(
    query: RegistryQuery,
    consistency: Consistency,
    deadline: CallDeadline,
  ): Promise<QueryResult> {
    return this.queryFor(query, consistency, deadline, identity);
  }

  /** See `Link.direct`. */
  direct(
    consistency: Consistency,
    minRevision: number,
    signal: CallDeadline['signal'],
  ): DirectReads | undefined {
    // Only a `local` read may overtake this client's writes on their way to the node.
    if (consistency !== 'local' && !this.#writes.isEmpty) return undefined;
    return signal?.aborted === true ? undefined : this.link.direct?.(consistency, minRevision);
  }

  /** Like `query`, but converts the result with `read`. See `LinkCall` for `minRevision`. */
  queryFor<T>(
    query: RegistryQuery,
    consistency: Consistency,
    deadline: CallDeadline,
    read: (result: QueryResult) => T | Promise<T>,
    minRevision?: number,
  ): Promise<T> {
    return this.#queries.send(query, consistency, deadline, read, minRevision);
  }

  /** Decodes a node's response to a query. Throws if the query was rejected. */
  read(payload: Uint8Array): QueryResult {
    const result = readResponse(decodeQueryResponse, payload);
    if (result.type === 'error') {
      const fields = fieldsOf(result);
      throw new HoldfastError(result.code, withRemedy(textOf(result.message), fields), { fields });
    }
    this.noteRevision(result.type === 'stats' ? result.stats.revision : result.revision);
    return result;
  }

  /** Reads the latest revision. */
  async revision(options: ReadOptions): Promise<number> {
    const deadline = this.deadline(options, 'read');
    const result = await this.query({ type: 'stats' }, consistencyOf(options), deadline);
    return resultOf(result, 'stats').stats.revision;
  }

  noteRevision(revision: number): void {
    this.#lastRevision = revision;
    if (revision > this.seenRevision) this.seenRevision = revision;
  }

  /** Also takes the revisions of watch events, which may be long past. */
  noteSeen(revision: number): void {
    if (revision > this.seenRevision) this.seenRevision = revision;
  }
}

function identity<T>(value: T): T {
  return value;
}

/**
 * Returns an equal command that needs less memory. A put's value is retained until its result is
 * built, so a large value is replaced by a view into `bytes`, the encoded command, which avoids a
 * second copy.
 */
function withinBytes(command: RegistryCommand, bytes: Uint8Array): RegistryCommand {
  const isLong = command.type === 'put' && command.value.length >= KIB;
  return isLong ? decodeCommand(bytes).command : command;
}
