/** One write, from its call to its result. */
import { awaitsMember, HoldfastError, type ErrorFields } from '../../base/index.ts';
import { lengthHint, type RegistryCommand, type SentCommand } from '../../registry/schema/index.ts';
import { copyOf, isShed } from '../link/errors.ts';
import type { CallOutcome, LinkResult } from '../link/link.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { pause } from '../time/waiting.ts';
import type { ActingSession, ClientSessions } from './acting-session.ts';
import { shared } from './caller-trace.ts';
import type { Outage } from './rejections.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { isEssential } from './essential-writes.ts';
import { dependsOnOtherSession } from './other-sessions.ts';
import type { Applied } from './results.ts';
import { Place, type Numbered, type QueuedWrite, type WriteQueue } from './write-queue.ts';

/** Delay before retrying a write that was rejected because the deduplication window was full. */
const WINDOW_PAUSE_MS = 5;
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

export function isWindowFull(code: string, fields: ErrorFields | undefined): boolean {
  return code === 'overloaded' && WINDOW_LIMITS.has(fields?.limit);
}

/** An encoded command with its sequence number, which can be sent repeatedly. */
export interface Prepared extends SentCommand, Numbered {
  readonly bytes: Uint8Array;
  /** Whether the registry checks the order of the command. */
  readonly isOrdered: boolean;
}

export interface Proposal<T> {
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
export type InDoubtHandler = (prepared: Prepared) => void;

/** The members of `RegistryCalls` that a write uses. */
interface ProposalHost {
  readonly outage: Outage;
  readonly environment: ClientEnvironment;
  readonly sessions: ClientSessions;
  encode(
    command: RegistryCommand,
    session: ActingSession,
    sequence: number,
    after: Numbered | undefined,
  ): Prepared;
  beginSending(
    prepared: Prepared,
    deadline: CallDeadline,
    repeatable: boolean,
    outcome: CallOutcome,
  ): void;
  appliedBy(prepared: Prepared, result: LinkResult): Applied;
}

export class ProposalCall<T> implements CallOutcome, QueuedWrite {
  readonly isEssential: boolean;
  readonly deadline: CallDeadline;
  readonly #calls: ProposalHost;
  readonly #queue: WriteQueue;
  readonly #proposal: Proposal<T>;
  readonly #resolve: (value: T | Promise<T>) => void;
  readonly #reject: (error: unknown) => void;
  readonly #place: Place;
  #session: ActingSession;
  #mayMove: boolean;
  /** The last attempt, until its sequence number is released. */
  #prepared: Prepared | undefined = undefined;
  /** Whether an attempt from before the write came back to the queue may take effect. */
  #isInDoubt = false;

  constructor(
    calls: ProposalHost,
    queue: WriteQueue,
    proposal: Proposal<T>,
    resolve: (value: T | Promise<T>) => void,
    reject: (error: unknown) => void,
  ) {
    this.isEssential = isEssential(proposal.command, proposal.session);
    this.deadline = proposal.deadline;
    this.#place = new Place(this, lengthHint(proposal.command));
    this.#calls = calls;
    this.#queue = queue;
    this.#proposal = proposal;
    this.#resolve = resolve;
    this.#reject = reject;
    this.#session = proposal.session;
    this.#mayMove = proposal.mayMove;
  }

  begin(): void {
    this.#queue.enter(this.#place);
    this.#queue.release(this.#place);
  }

  get machine(): string | undefined {
    const { command } = this.#proposal;
    return command.type === 'machine' ? command.machine : undefined;
  }

  get ordered(): Numbered | undefined {
    const prepared = this.#prepared;
    return prepared?.isOrdered === true && prepared.sequence > 0 ? prepared : undefined;
  }

  get bytes(): number {
    return this.#prepared?.bytes.length ?? 0;
  }

  supersedes({ session, sequence }: Numbered): boolean {
    return session === this.#session && (this.#prepared?.sequence ?? Infinity) > sequence;
  }

  prepare(after: Numbered | undefined): boolean {
    const { sequencer } = this.#session;
    const sequence = this.#prepared?.sequence ?? (sequencer === undefined ? 0 : sequencer.next());
    if (sequence === undefined) {
      // Another client that uses the same session may free the number.
      void sequencer!.untilCapacity().then(() => this.#queue.advance());
      return false;
    }
    try {
      this.#prepared = this.#calls.encode(this.#proposal.command, this.#session, sequence, after);
    } catch (error) {
      sequencer?.settle(sequence);
      this.giveUp(error);
      return false;
    }
    this.#proposal.command = this.#prepared.command;
    return true;
  }

  send(): void {
    try {
      this.#calls.beginSending(this.#prepared!, this.deadline, this.#proposal.repeatable, this);
    } catch (error) {
      this.giveUp(error);
    }
  }

  onResponse(response: LinkResult): void {
    const result = this.#isInDoubt ? { ...response, wasInDoubt: true } : response;
    let value: T;
    try {
      value = this.#proposal.read(this.#calls.appliedBy(this.#prepared!, result));
    } catch (error) {
      // The outcome of the registry's rejection accounts for all earlier attempts.
      this.#isInDoubt = error instanceof HoldfastError && error.outcome === 'unknown';
      if (!(error instanceof HoldfastError && this.#retries(error))) this.failed(error);
      return;
    }
    this.#releaseNumber();
    this.#resolve(value);
    this.#calls.outage.end();
    this.#queue.leave(this.#place, true);
  }

  /** Sends the write again if the registry rejected it only for the moment of its arrival. */
  #retries({ code, fields }: HoldfastError): boolean {
    if (fields?.reason === 'out-of-order') {
      if (code === 'sequence-too-old') {
        // No attempt with this number was executed, and none will be.
        this.#isInDoubt = false;
        this.#releaseNumber();
      }
      this.#queue.hold(this.#place);
      this.#queue.release(this.#place);
      return true;
    }
    if (!isWindowFull(code, fields) || !this.#canWait(WINDOW_PAUSE_MS)) return false;
    if (this.ordered === undefined) {
      // The results of later writes may fill the window. Only a new number can acknowledge them.
      if (this.#isInDoubt) return false;
      this.#releaseNumber();
    }
    this.#sendAfter(WINDOW_PAUSE_MS);
    return true;
  }

  #canWait(waitMs: number): boolean {
    return this.#calls.environment.now() + waitMs < this.deadline.deadlineMs;
  }

  #sendAfter(waitMs: number): void {
    this.#queue.hold(this.#place);
    const paused = pause(waitMs, this.#calls.environment, this.deadline.signal);
    void paused.then(() => this.#queue.release(this.#place));
  }

  failed(reason: unknown): void {
    if (reason instanceof HoldfastError && this.ordered !== undefined) {
      // A release is shed only behind another write, and waits for that one alone.
      const waitMs = this.isEssential && isShed(reason) ? 0 : reason.fields?.retryAfterMs;
      const isInTheWay = awaitsMember(reason.fields) && !this.#mayAwaitMember();
      if (waitMs !== undefined && this.#canWait(waitMs) && !isInTheWay) {
        this.#isInDoubt ||= reason.outcome === 'unknown';
        return this.#sendAfter(waitMs);
      }
    }
    const { command, deadline } = this.#proposal;
    const isEnd = reason instanceof HoldfastError && reason.code === 'session-expired';
    const mayBeOther = isEnd && dependsOnOtherSession(command);
    const verified = mayBeOther ? this.#session.verify?.(deadline) : undefined;
    if (verified === undefined) return this.#moveOrGiveUp(reason);
    this.#queue.hold(this.#place);
    verified.then(() => this.#moveOrGiveUp(reason)).catch((error: unknown) => this.giveUp(error));
  }

  /**
   * A member may stay away for long, and later writes must not overtake this one. A transaction
   * keeps half of its time, in which `update` can do without the new level.
   */
  #mayAwaitMember(): boolean {
    const { command, deadline } = this.#proposal;
    const keptMs = command.type === 'txn' ? deadline.timeoutMs / 2 : 0;
    return this.#canWait(keptMs) && !this.#queue.delaysOthers(this.#place);
  }

  /** Retries the command in a replacement session. This happens at most once per command. */
  #moveOrGiveUp(reason: unknown): void {
    const next =
      this.#mayMove && !this.#isInDoubt
        ? this.#calls.sessions.sessionAfter(reason, this.#session, this.#proposal.deadline)
        : undefined;
    if (next === undefined) return this.giveUp(reason);
    this.#releaseNumber();
    this.#mayMove = false;
    this.#queue.hold(this.#place);
    next.then((session) => this.#moveTo(session)).catch((error: unknown) => this.giveUp(error));
  }

  #moveTo(session: ActingSession): void {
    this.#session = session;
    this.#queue.release(this.#place);
  }

  giveUp(reason: unknown): void {
    const { onInDoubt } = this.#proposal;
    const { ordered } = this;
    const isOurs = reason instanceof HoldfastError;
    const error =
      isOurs && this.#isInDoubt && reason.outcome !== 'unknown'
        ? copyOf(reason, 'unknown')
        : reason;
    const isInDoubt = isOurs && (this.#isInDoubt || reason.outcome === 'unknown');
    if (isInDoubt && onInDoubt !== undefined) onInDoubt(this.#prepared!);
    else this.#releaseNumber();
    // All writes of a batch that the leader has rejected get one error.
    this.#reject(error instanceof HoldfastError && isShed(error) ? shared(error) : error);
    this.#calls.outage.note(error);
    // Keep only the number: the queue may keep it for long, and the command may be large.
    const abandoned =
      isInDoubt && ordered !== undefined
        ? { session: ordered.session, sequence: ordered.sequence }
        : undefined;
    this.#queue.leave(this.#place, false, abandoned);
  }

  #releaseNumber(): void {
    const prepared = this.#prepared;
    this.#prepared = undefined;
    prepared?.session.sequencer?.settle(prepared.sequence);
  }
}
