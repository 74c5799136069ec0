import {
  fieldsOf,
  HoldfastError,
  KIB,
  utf8ToByteString,
  type Consistency,
  type ErrorFields,
} from '../../base/index.ts';
import {
  decodeQueryResponse,
  decodeCommand,
  decodeResult,
  encodeCommand,
  encodeQuery,
  isBatchable,
  type RegistryCommand,
  type RegistryQuery,
  type SentCommand,
} from '../../registry/schema/index.ts';
import { readResponse } from '../link/errors.ts';
import type { CallOutcome, Link, LinkResult, LinkCall } from '../link/link.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { abortError, pause } from '../time/waiting.ts';
import { consistencyOf, parseDuration } from '../values/arguments.ts';
import { type KindOfCall, knownOptions } from '../values/option-names.ts';
import { withRemedy } from '../link/limit-remedy.ts';
import { textOf } from '../values/records.ts';
import type { RegistrySettings } from '../values/settings.ts';
import type { CallOptions } from '../api/common.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { SessionRef } from '../api/sessions.ts';
import type { ActingSession, ClientSessions } from './acting-session.ts';
import { resultOf, type CommandResult, type QueryResult, unexpectedResult } from './results.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { withCaller } from './caller-trace.ts';
import { dependsOnOtherSession } from './other-sessions.ts';

/**
 * Error codes that the registry does not cache for deduplication. After such an error, an earlier
 * attempt of the same write may still have been applied, or may be applied later.
 */
const UNCACHED_ERRORS: ReadonlySet<string> = new Set([
  'session-expired',
  'sequence-too-old',
  'overloaded',
]);
/**
 * Limits whose `overloaded` error means that the session's deduplication window (its cached
 * results) is full, or that the nodes lack memory for more results. Acknowledging results frees the
 * window, so the write is retried. Errors of other limits would only repeat.
 */
const WINDOW_LIMITS: ReadonlySet<string | undefined> = new Set([
  'maxWindow',
  'maxWindowBytes',
  'maxStateBytes',
]);
/** Delay before retrying a write that was rejected because the deduplication window was full. */
const WINDOW_PAUSE_MS = 5;

/** The session's deduplication window is full. The write was not applied. */
class WindowFull extends HoldfastError {}

/** An encoded command with its sequence number, which can be sent repeatedly. */
export interface Prepared extends SentCommand {
  readonly bytes: Uint8Array;
  readonly session: ActingSession;
  readonly sequence: number;
}

/** A command's result, and the send time of the attempt that returned it. */
export interface Applied {
  readonly result: CommandResult;
  readonly sentAtMs: number;
}

interface Proposal<T> {
  command: RegistryCommand;
  readonly session: ActingSession;
  readonly deadline: CallDeadline;
  /** Whether the command is idempotent, even without a sequence number. */
  readonly repeatable: boolean;
  readonly read: (applied: Applied) => T;
  /** Whether to retry the write in a new session if `session` has ended. */
  readonly mayMove: boolean;
  readonly onInDoubt: InDoubtHandler | undefined;
}

/**
 * Callback for an attempt that failed with an unknown outcome. The callback takes ownership of the
 * attempt: its sequence number stays reserved, for resending, until `settle` is called.
 */
type InDoubtHandler = (prepared: Prepared) => void;

/**
 * Sends the commands and queries of a registry client. Locks, maps, tables, watches and sessions
 * share one instance. `docs/internals/decisions/exactly-once.md` lists which layer retries what.
 */
export class RegistryCalls {
  readonly link: Link;
  readonly environment: ClientEnvironment;
  readonly settings: RegistrySettings;
  readonly sessions: ClientSessions;
  /** The highest revision seen in any response. */
  seenRevision = 0;

  constructor(
    link: Link,
    environment: ClientEnvironment,
    settings: RegistrySettings,
    sessionsOf: (calls: RegistryCalls) => ClientSessions,
  ) {
    this.link = link;
    this.environment = environment;
    this.settings = settings;
    this.sessions = sessionsOf(this);
  }

  /** Checks the names of a call's options, and returns the call's deadline. */
  deadline(options: CallOptions | undefined, kind?: KindOfCall): CallDeadline {
    knownOptions(kind, options);
    const timeout = options?.timeout;
    const timeoutMs =
      timeout === undefined ? this.settings.requestTimeoutMs : parseDuration(timeout, 'timeout');
    return { deadlineMs: this.environment.now() + timeoutMs, signal: options?.signal };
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
      const session = this.sessions.sessionFor(ref, deadline, needsSession);
      const mayMove = ref === undefined;
      return session instanceof Promise
        ? session.then((found) => this.#begin(command, found, deadline, read, mayMove))
        : this.#begin(command, session, deadline, read, mayMove);
    } catch (error) {
      return Promise.reject(error);
    }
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
    const proposal = { command, session, deadline, repeatable, read, mayMove, onInDoubt };
    const call = new Promise<T>((resolve, reject) => {
      new ProposalCall(this, proposal, resolve, reject).begin();
    });
    return withCaller(call);
  }

  /**
   * Assigns the next sequence number to a command, and encodes it. Returns undefined while the
   * session has too many pending writes.
   */
  tryPrepare(command: RegistryCommand, session: ActingSession): Prepared | undefined {
    const { sequencer } = session;
    const sequence = sequencer === undefined ? 0 : sequencer.next();
    if (sequence === undefined) return undefined;
    const acknowledged = sequencer === undefined ? 0 : sequencer.acknowledged;
    const node = utf8ToByteString(this.link.nodeId);
    const header = { session: session.session, sequence, acknowledged, node };
    try {
      const bytes = encodeCommand(header, command);
      return { bytes, command: withinBytes(command, bytes), node, session, sequence };
    } catch (error) {
      sequencer?.settle(sequence);
      throw error;
    }
  }

  /**
   * Sends a prepared command. The caller must call `settle` once it will not resend the command.
   */
  async send(prepared: Prepared, deadline: CallDeadline): Promise<Applied> {
    const call = this.#callWith(prepared, deadline, false);
    return this.appliedBy(prepared, await this.link.call(call));
  }

  /** Like `send`, but reports to `outcome` instead of creating a promise. */
  beginSending(
    prepared: Prepared,
    deadline: CallDeadline,
    repeatable: boolean,
    outcome: CallOutcome,
  ): void {
    this.link.begin(this.#callWith(prepared, deadline, repeatable), outcome);
  }

  #callWith(prepared: Prepared, deadline: CallDeadline, repeatable: boolean): LinkCall {
    return {
      request: { type: 'propose', command: prepared.bytes },
      repeatable: repeatable || prepared.sequence > 0,
      joins: prepared.sequence > 0 && isBatchable(prepared.command),
      timeoutMs: this.#leftMs(deadline),
      signal: deadline.signal,
    };
  }

  /** Decodes the result from the response to a command. Throws if the command was rejected. */
  appliedBy(prepared: Prepared, { response, sentAtMs, wasInDoubt }: LinkResult): Applied {
    if (response.type !== 'ok') throw unexpectedResult(response.type, 'unknown');
    const result = readResponse(decodeResult, response.payload, 'unknown', prepared);
    if (result.type !== 'error') {
      this.#noteRevision(result.revision);
      return { result, sentAtMs };
    }
    const { code, message } = result;
    // If the registry caches this error for deduplication, any earlier attempt with the same
    // sequence number got the same error, so none was applied.
    const isCached = prepared.sequence > 0 && !UNCACHED_ERRORS.has(code);
    const outcome = wasInDoubt && !isCached ? 'unknown' : 'not-applied';
    const isOwnEnd = code === 'session-expired' && !dependsOnOtherSession(prepared.command);
    if (isOwnEnd) prepared.session.gone();
    const fields = fieldsOf(result);
    const isFull = code === 'overloaded' && WINDOW_LIMITS.has(fields.limit);
    const Kind = isFull && outcome === 'not-applied' ? WindowFull : HoldfastError;
    const text = withRemedy(this.#withHint(textOf(message), fields), fields);
    throw new Kind(code, text, { outcome, fields });
  }

  /**
   * Adds a hint to the message of a write that a lock blocked, if the lock holder is another
   * session of this same client.
   */
  #withHint(message: string, { holder }: ErrorFields): string {
    if (holder === undefined || this.sessions.find(holder) === undefined) return message;
    const remedy = `to write as its holder, pass { session: ${holder} }`;
    return `${message}, which this client opened: ${remedy}`;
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

  /** Like `query`, but converts the result with `read`. */
  queryFor<T>(
    query: RegistryQuery,
    consistency: Consistency,
    deadline: CallDeadline,
    read: (result: QueryResult) => T,
  ): Promise<T> {
    const responded = new Promise<T>((resolve, reject) => {
      const call: LinkCall = {
        request: { type: 'query', consistency, query: encodeQuery(query) },
        repeatable: true,
        timeoutMs: this.#leftMs(deadline),
        signal: deadline.signal,
      };
      this.link.begin(call, {
        onResponse: ({ response }) => {
          try {
            if (response.type !== 'ok') throw unexpectedResult(response.type);
            resolve(read(this.read(response.payload)));
          } catch (error) {
            reject(error);
          }
        },
        failed: reject,
      });
    });
    return withCaller(responded);
  }

  /** Decodes a node's response to a query. Throws if the query was rejected. */
  read(payload: Uint8Array): QueryResult {
    const result = readResponse(decodeQueryResponse, payload);
    if (result.type === 'error') {
      const fields = fieldsOf(result);
      throw new HoldfastError(result.code, withRemedy(textOf(result.message), fields), { fields });
    }
    this.#noteRevision(result.type === 'stats' ? result.stats.revision : result.revision);
    return result;
  }

  /** Reads the latest revision. */
  async revision(options: ReadOptions): Promise<number> {
    const deadline = this.deadline(options, 'read');
    const result = await this.query({ type: 'stats' }, consistencyOf(options), deadline);
    return resultOf(result, 'stats').stats.revision;
  }

  #leftMs({ deadlineMs }: CallDeadline): number {
    return Math.max(1, deadlineMs - this.environment.now());
  }

  #noteRevision(revision: number): void {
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

/** A command in progress, from the assignment of its sequence number to its result. */
class ProposalCall<T> implements CallOutcome {
  readonly #calls: RegistryCalls;
  readonly #proposal: Proposal<T>;
  readonly #resolve: (value: T | Promise<T>) => void;
  readonly #reject: (error: unknown) => void;
  #session: ActingSession;
  #mayMove: boolean;
  #prepared: Prepared | undefined = undefined;

  constructor(
    calls: RegistryCalls,
    proposal: Proposal<T>,
    resolve: (value: T | Promise<T>) => void,
    reject: (error: unknown) => void,
  ) {
    this.#calls = calls;
    this.#proposal = proposal;
    this.#resolve = resolve;
    this.#reject = reject;
    this.#session = proposal.session;
    this.#mayMove = proposal.mayMove;
  }

  begin(): void {
    const prepared = this.#calls.tryPrepare(this.#proposal.command, this.#session);
    if (prepared !== undefined) {
      this.#proposal.command = prepared.command;
      this.#send(prepared);
      return;
    }
    this.#beginWithCapacity().catch(this.#reject);
  }

  /**
   * Waits until the session's deduplication window has a free sequence number, then sends the
   * write.
   */
  async #beginWithCapacity(): Promise<void> {
    const { deadlineMs, signal } = this.#proposal.deadline;
    await this.#session.sequencer?.untilCapacity();
    if (signal?.aborted === true) throw abortError(signal, 'the write');
    if (this.#calls.environment.now() >= deadlineMs) {
      throw new HoldfastError('timeout', 'too many unanswered writes: this one was not sent');
    }
    this.begin();
  }

  /**
   * Pauses, then retries the write with a new sequence number. The retry acknowledges the results
   * received meanwhile, which frees space in the deduplication window.
   */
  async #beginAfterPause(): Promise<void> {
    const { signal } = this.#proposal.deadline;
    await pause(WINDOW_PAUSE_MS, this.#calls.environment, signal);
    if (signal?.aborted === true) throw abortError(signal, 'the write');
    this.begin();
  }

  #send(prepared: Prepared): void {
    const { deadline, repeatable } = this.#proposal;
    this.#prepared = prepared;
    try {
      this.#calls.beginSending(prepared, deadline, repeatable, this);
    } catch (error) {
      // Release the sequence number, or it would occupy the session's deduplication window forever.
      this.#calls.settle(prepared);
      this.#reject(error);
    }
  }

  onResponse(result: LinkResult): void {
    const prepared = this.#prepared!;
    let value: T;
    try {
      value = this.#proposal.read(this.#calls.appliedBy(prepared, result));
    } catch (error) {
      this.failed(error);
      return;
    }
    this.#calls.settle(prepared);
    this.#resolve(value);
  }

  failed(reason: unknown): void {
    const { command, deadline, onInDoubt } = this.#proposal;
    if (
      onInDoubt !== undefined &&
      reason instanceof HoldfastError &&
      reason.outcome === 'unknown'
    ) {
      onInDoubt(this.#prepared!);
      this.#reject(reason);
      return;
    }
    this.#calls.settle(this.#prepared!);
    const { environment } = this.#calls;
    if (reason instanceof WindowFull && environment.now() + WINDOW_PAUSE_MS < deadline.deadlineMs) {
      this.#beginAfterPause().catch(this.#reject);
      return;
    }
    const isEnd = reason instanceof HoldfastError && reason.code === 'session-expired';
    const mayBeOther = isEnd && dependsOnOtherSession(command);
    const verified = mayBeOther ? this.#session.verify?.(deadline) : undefined;
    if (verified === undefined) this.#moveOrReject(reason);
    else verified.then(() => this.#moveOrReject(reason)).catch(this.#reject);
  }

  #moveOrReject(reason: unknown): void {
    const next = this.#mayMove
      ? this.#calls.sessions.sessionAfter(reason, this.#session, this.#proposal.deadline)
      : undefined;
    if (next === undefined) this.#reject(reason);
    else next.then((session) => this.#moveTo(session)).catch(this.#reject);
  }

  /** Retries the command in a replacement session. This happens at most once per command. */
  #moveTo(session: ActingSession): void {
    this.#session = session;
    this.#mayMove = false;
    this.begin();
  }
}
