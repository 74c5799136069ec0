/** The follower's side of forwarding: sends calls to the leader and matches the responses. */
import { messageOf, SLOWEST_LINK_BYTES_PER_MS } from '../../base/index.ts';
import type { Entry, NodeId, SnapshotMeta, Term } from '../../raft/index.ts';
import type { ForwardRequest, ForwardResponse } from '../../transport/index.ts';
import { CommittedCommands } from './committed-commands.ts';
import { decodeResults, encodeWork, firstIdOfIncarnation } from './forward-codec.ts';
import type { SlotResult } from './forward-codec.ts';
import type { CallResult } from '../runtime/contract.ts';
import { responseTimeoutMs, type Runtime } from '../runtime/runtime.ts';
import type { CallTiming } from '../runtime/call-timing.ts';
import { settleMeasured, failure, unknownOutcome } from '../runtime/waiter.ts';
import type { UnavailableResult, Waiter } from '../runtime/waiter.ts';

export type ForwardKind = ForwardRequest['kind'];

interface Outstanding {
  readonly to: NodeId;
  readonly kind: ForwardKind;
  readonly request: ForwardRequest;
  readonly term: Term;
  /** A log index taken when the request was sent. Its commands can only be appended after it. */
  readonly afterIndex: number;
  readonly waiters: (Waiter | undefined)[];
  remaining: number;
  sentAt: number;
  /** When the request was first sent, in ticks of `CallTiming`. */
  readonly takenAt: number;
}

/** The most commands in one message, so that no message exceeds the frame limit. */
const MAX_COMMANDS = 4096;

/**
 * Errors after which a command is retried: it was certainly not applied, and did not cause them.
 */
const RETRIED: ReadonlySet<string> = new Set(['not-leader', 'transferring', 'stopped']);

export interface ForwardSenderOptions {
  readonly send: (request: ForwardRequest) => void;
  readonly term: () => Term;
  readonly leader: () => NodeId | undefined;
  /** The last index whose entry is committed, or was appended by the current leader. */
  readonly settledIndex: () => number;
  /** Whether this node has not heard from a peer for about an election timeout. */
  readonly isSilent: (peer: NodeId) => boolean;
  readonly unavailable: UnavailableResult;
  /** Receives a response that matches no pending request. */
  readonly unasked: (response: ForwardResponse) => void;
  readonly retry: (kind: ForwardKind, waiters: readonly Waiter[]) => void;
}

/**
 * The leader accepts a request at most once. Until it responds, the request is resent with the same
 * id, by which the leader deduplicates it. The request gets a new id only after the leader's
 * response or the log shows that it was not accepted. Otherwise the outcome is unknown.
 */
export class ForwardSender {
  readonly #runtime: Runtime;
  readonly #options: ForwardSenderOptions;
  readonly #clock: CallTiming;
  readonly #outstanding = new Map<number, Outstanding>();
  readonly #committed = new CommittedCommands();
  #committedTerm = 0;
  #nextId: number;
  #count = 0;
  #queries = 0;
  #bytes = 0;
  #earliestDeadline = Infinity;

  constructor(runtime: Runtime, options: ForwardSenderOptions) {
    this.#runtime = runtime;
    this.#options = options;
    this.#clock = runtime.clock;
    this.#nextId = firstIdOfIncarnation(runtime.environment.random());
  }

  /** The number of forwarded calls that await a result. */
  get length(): number {
    return this.#count;
  }

  /** The number of forwarded leader queries that await a result. */
  get queries(): number {
    return this.#queries;
  }

  get bytes(): number {
    return this.#bytes;
  }

  send(kind: ForwardKind, leader: NodeId, waiters: readonly Waiter[]): void {
    let from = 0;
    let bytes = 0;
    for (let i = 0; i < waiters.length; i++) {
      bytes += waiters[i]!.command.length;
      const next = waiters[i + 1];
      const full =
        i + 1 - from >= MAX_COMMANDS ||
        (next !== undefined && bytes + next.command.length > this.#runtime.settings.maxAppendBytes);
      if (next !== undefined && !full) continue;
      this.#sendOne(kind, leader, waiters.slice(from, i + 1));
      from = i + 1;
      bytes = 0;
    }
  }

  #sendOne(kind: ForwardKind, leader: NodeId, waiters: Waiter[]): void {
    let latest = 0;
    for (const { deadline } of waiters) {
      latest = Math.max(latest, deadline);
      this.#earliestDeadline = Math.min(this.#earliestDeadline, deadline);
    }
    const requestId = this.#nextId++;
    this.#count += waiters.length;
    if (kind === 'leaderQuery') this.#queries += waiters.length;
    for (const { command } of waiters) this.#bytes += command.length;
    const sentAt = this.#runtime.environment.now();
    const timeoutMs = latest - sentAt;
    const commands = waiters.map(({ command }) => command);
    const term = this.#options.term();
    const payload = encodeWork({ term, timeoutMs, commands });
    const from = this.#runtime.id;
    const type = 'forwardRequest';
    const request: ForwardRequest = { type, from, to: leader, requestId, kind, payload };
    const remaining = waiters.length;
    this.#outstanding.set(requestId, {
      to: leader,
      kind,
      request,
      term,
      afterIndex: this.#options.settledIndex(),
      waiters,
      remaining,
      sentAt,
      takenAt: this.#clock.ticks,
    });
    this.#options.send(request);
  }

  /**
   * Resends requests that have no response: one sent before the connection was up is silently lost.
   * A large request gets more time, since it may still be in transit and copies would saturate a
   * slow link.
   */
  tick(now: number): void {
    let oldestIndex = Infinity;
    for (const outstanding of this.#outstanding.values()) {
      const { sentAt, remaining, waiters, to, term, request } = outstanding;
      oldestIndex = Math.min(oldestIndex, outstanding.afterIndex);
      const sendingMs = request.payload.length / SLOWEST_LINK_BYTES_PER_MS;
      if (now - sentAt < responseTimeoutMs(this.#runtime) + sendingMs) continue;
      const silent = remaining === waiters.length;
      if (!silent || this.#options.leader() !== to || this.#options.term() !== term) continue;
      outstanding.sentAt = now;
      this.#options.send(request);
    }
    this.#committed.dropThrough(oldestIndex);
  }

  /** Called with all committed entries, in their order, before they are applied. */
  committed(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    if (this.#outstanding.size > 0) this.#committed.add(entries);
    this.#committedIn(last.term);
  }

  /**
   * Called when a snapshot replaces entries that this node has not seen, and which may hold
   * forwarded commands.
   */
  skipped({ index, term }: SnapshotMeta): void {
    this.#committed.restartAfter(index);
    this.#committedIn(term);
  }

  /**
   * Stops waiting for former leaders, which may be frozen. A leader appends a command only in the
   * term of its request. Once an entry of a later term is committed, no further entry of the
   * request's term can be. So a command that is not in the committed log by then is never applied,
   * and is sent to the new leader. Queries are always sent again.
   */
  #committedIn(term: Term): void {
    if (term === this.#committedTerm) return;
    this.#committedTerm = term;
    const mayBeCommitted = this.#committed.search();
    for (const [requestId, outstanding] of this.#outstanding) {
      if (outstanding.term >= term) continue;
      const { kind, to, waiters, afterIndex } = outstanding;
      const maySendAgain = ({ command }: Waiter): boolean =>
        kind === 'leaderQuery' || (kind === 'propose' && !mayBeCommitted(command, afterIndex));
      const retried: Waiter[] = [];
      waiters.forEach((waiter, slot) => {
        if (waiter === undefined || !maySendAgain(waiter)) return;
        this.#release(outstanding, slot, waiter);
        retried.push(waiter);
      });
      if (retried.length > 0) this.#options.retry(kind, retried);
      // Keep waiting while the former leader is alive: after a leadership transfer it still sends
      // the results of the calls that it appended.
      if (outstanding.remaining > 0 && !this.#options.isSilent(to)) continue;
      this.#remove(requestId, outstanding);
      const text = `the leader ${to} was unresponsive, and was replaced before it responded`;
      this.#settleAll(outstanding, unknownOutcome('not-leader', text));
    }
  }

  /**
   * Called when a peer has connected. The next tick resends its requests, which may have been lost.
   */
  reached(peer: NodeId): void {
    for (const outstanding of this.#outstanding.values()) {
      if (outstanding.to === peer) outstanding.sentAt = -Infinity;
    }
  }

  received(response: ForwardResponse): void {
    const { requestId, result } = response;
    const outstanding = this.#outstanding.get(requestId);
    if (outstanding === undefined) this.#options.unasked(response);
    if (outstanding === undefined || outstanding.to !== response.from) return;
    if (result.type === 'error') {
      this.#remove(requestId, outstanding);
      this.#rejected(outstanding, result);
      return;
    }
    this.#clock.passed(outstanding.takenAt, undefined);
    const retried: Waiter[] = [];
    for (const { slot, result: reply } of this.#decode(response.from, result.payload)) {
      const waiter = outstanding.waiters[slot];
      if (waiter === undefined) continue;
      this.#release(outstanding, slot, waiter);
      const { type } = reply;
      const notTaken = type === 'error' && reply.error.outcome === 'not-applied';
      if (notTaken && RETRIED.has(reply.error.code)) retried.push(waiter);
      else settleMeasured(this.#runtime, waiter, reply);
    }
    if (outstanding.remaining === 0) this.#outstanding.delete(requestId);
    this.#clock.reset();
    if (retried.length > 0) this.#options.retry(outstanding.kind, retried);
  }

  /** Handles a leader's rejection of a whole request. */
  #rejected(
    outstanding: Outstanding,
    { outcome }: Extract<ForwardResponse['result'], { type: 'error' }>,
  ): void {
    if (outcome === 'not-applied') this.#retry(outstanding);
    else this.#retryOrFail(outstanding, `the leader ${outstanding.to} was restarted`);
  }

  /** Retries queries, which change nothing, and fails other calls with the outcome `unknown`. */
  #retryOrFail(outstanding: Outstanding, why: string): void {
    if (outstanding.kind === 'leaderQuery') return this.#retry(outstanding);
    const text = `${why} before its response arrived`;
    this.#settleAll(outstanding, unknownOutcome('connection-lost', text));
  }

  #retry({ kind, waiters }: Outstanding): void {
    const waiting = waiters.filter((waiter) => waiter !== undefined);
    this.#options.retry(kind, waiting);
  }

  /**
   * Decodes the results in a response. A corrupt one yields none, so its calls fail with the
   * outcome `unknown` at their deadlines.
   */
  #decode(from: NodeId, payload: Uint8Array): readonly SlotResult[] {
    try {
      return decodeResults(payload);
    } catch (error) {
      const text =
        `a response to a forwarded request from ${from} is damaged: ${messageOf(error)}` +
        '; check that all nodes run compatible releases';
      this.#runtime.environment.log('warn', text);
      return [];
    }
  }

  /** Ends the requests to a peer whose connection broke. */
  lost(peer: NodeId): void {
    for (const [requestId, outstanding] of this.#outstanding) {
      if (outstanding.to !== peer) continue;
      this.#remove(requestId, outstanding);
      this.#retryOrFail(outstanding, `the connection to the leader ${peer} broke`);
    }
  }

  expire(now: number): void {
    if (now < this.#earliestDeadline) return;
    this.#earliestDeadline = Infinity;
    const unavailable = this.#options.unavailable('unknown');
    for (const [requestId, outstanding] of this.#outstanding) {
      this.#clock.passed(outstanding.takenAt, undefined);
      outstanding.waiters.forEach((waiter, slot) => {
        if (waiter === undefined) return;
        if (waiter.deadline > now) {
          this.#earliestDeadline = Math.min(this.#earliestDeadline, waiter.deadline);
          return;
        }
        this.#release(outstanding, slot, waiter);
        settleMeasured(this.#runtime, waiter, unavailable);
      });
      if (outstanding.remaining === 0) this.#outstanding.delete(requestId);
    }
    this.#clock.reset();
  }

  failAll(message: string): void {
    const result = failure('stopped', message, { outcome: 'unknown' });
    for (const [requestId, outstanding] of this.#outstanding) {
      this.#remove(requestId, outstanding);
      this.#settleAll(outstanding, result);
    }
  }

  #remove(requestId: number, outstanding: Outstanding): void {
    this.#outstanding.delete(requestId);
    this.#count -= outstanding.remaining;
    if (outstanding.kind === 'leaderQuery') this.#queries -= outstanding.remaining;
    for (const waiter of outstanding.waiters) this.#bytes -= waiter?.command.length ?? 0;
  }

  #settleAll({ waiters, takenAt }: Outstanding, result: CallResult): void {
    this.#clock.passed(takenAt, undefined);
    for (const waiter of waiters)
      if (waiter !== undefined) settleMeasured(this.#runtime, waiter, result);
    this.#clock.reset();
  }

  #release(outstanding: Outstanding, slot: number, waiter: Waiter): void {
    outstanding.waiters[slot] = undefined;
    outstanding.remaining -= 1;
    this.#count -= 1;
    if (outstanding.kind === 'leaderQuery') this.#queries -= 1;
    this.#bytes -= waiter.command.length;
  }
}
