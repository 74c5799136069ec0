/**
 * Calls that only a leader can serve: commands, queries of its `LeaderSide`, changes of membership
 * and transfers. Each kind has a queue here and a `LeaderService` on the node that leads.
 */
import type { NodeId, Raft, Term } from '../../raft/index.ts';
import type { ForwardRequest, ForwardResponse } from '../../transport/index.ts';
import type { CallResult } from '../runtime/contract.ts';
import { responseTimeoutMs, type Runtime } from '../runtime/runtime.ts';
import { failure, tooManyPending } from '../runtime/waiter.ts';
import type { ResultBatch, UnavailableResult } from '../runtime/waiter.ts';
import type { ForwardedWork } from './forward-codec.ts';
import { ForwardReceiver } from './forward-receiver.ts';
import { ForwardSender, type ForwardKind } from './forward-sender.ts';
import { LeaderQueue, type LeaderService } from './leader-queue.ts';

/** A peer counts as silent once it has not been heard for this fraction of the election timeout. */
const SILENT_SHARE = 0.75;

/** Calls that were dequeued and have no result yet. */
interface Begun {
  readonly length: number;
}

export interface LeaderCallsOptions {
  readonly services: Readonly<Record<ForwardKind, LeaderService>>;
  readonly proposals: Begun & { readonly bytes: number };
  readonly queries: Begun;
  readonly send: (message: ForwardRequest | ForwardResponse) => void;
  /** Whether calls may be forwarded to this leader now. */
  readonly isReachable: (leader: NodeId) => boolean;
  /** The time since this node last heard from a peer. */
  readonly silentMs: (peer: NodeId) => number;
  /** Receives a response that matches no forwarded call. */
  readonly unasked: (response: ForwardResponse) => void;
  readonly unavailable: UnavailableResult;
  /** The term on disk when this node started. */
  readonly startTerm: Term;
}

export class LeaderCalls {
  readonly queues: Readonly<Record<ForwardKind, LeaderQueue>>;
  /** Calls that this node forwards to the leader. */
  readonly forwardSender: ForwardSender;
  /** Calls that other nodes forward to this one. */
  readonly forwardReceiver: ForwardReceiver;
  readonly #runtime: Runtime;
  readonly #options: LeaderCallsOptions;
  readonly #inOrder: readonly LeaderQueue[];

  constructor(runtime: Runtime, raft: Raft, options: LeaderCallsOptions) {
    const { services, send, unasked, unavailable, startTerm } = options;
    this.#runtime = runtime;
    this.#options = options;
    this.forwardSender = new ForwardSender(runtime, {
      send,
      term: () => raft.term,
      leader: () => raft.leader,
      settledIndex: () =>
        raft.termAt(raft.lastIndex) === raft.term ? raft.lastIndex : raft.commitIndex,
      isSilent: (peer) => options.silentMs(peer) >= SILENT_SHARE * responseTimeoutMs(runtime),
      unasked,
      unavailable,
      retry: (kind, waiters) => this.queues[kind].retry(waiters),
    });
    this.forwardReceiver = new ForwardReceiver(runtime, raft, {
      send,
      take: (request, work, batch) => this.#takeForwarded(request, work, batch),
      startTerm,
    });
    const queue = (kind: ForwardKind): LeaderQueue =>
      new LeaderQueue(runtime, raft, {
        service: services[kind],
        forward: (leader, waiters) => {
          if (!options.isReachable(leader)) return false;
          this.forwardSender.send(kind, leader, waiters);
          return true;
        },
        unavailable,
      });
    this.queues = {
      propose: queue('propose'),
      membership: queue('membership'),
      transfer: queue('transfer'),
      leaderQuery: queue('leaderQuery'),
    };
    this.#inOrder = Object.values(this.queues);
  }

  /**
   * The number of commands that await a result, queued or in this node's log, plus the calls of
   * every kind that were forwarded to the leader.
   */
  get pendingCommands(): number {
    return this.queues.propose.length + this.#options.proposals.length + this.forwardSender.length;
  }

  get pendingBytes(): number {
    return this.queues.propose.bytes + this.#options.proposals.bytes + this.forwardSender.bytes;
  }

  get isWaiting(): boolean {
    return this.pendingCommands > 0 || this.#inOrder.some(({ length }) => length > 0);
  }

  /** Submits the calls that arrived in this loop iteration, as one batch per queue. */
  submit(now: number): void {
    for (const queue of this.#inOrder) queue.submit(now);
  }

  tick(now: number): void {
    this.forwardSender.tick(now);
  }

  expire(now: number): void {
    this.forwardSender.expire(now);
    for (const queue of this.#inOrder) queue.expire(now);
  }

  /** Called when the node stops. Calls that are still queued are certainly not applied. */
  failAll(message: string): void {
    for (const queue of this.#inOrder) queue.failAll('stopped', message);
    const unknown = failure('stopped', message, { outcome: 'unknown' });
    for (const service of Object.values(this.#options.services)) service.failAll?.(unknown);
    this.forwardSender.failAll(message);
  }

  /**
   * Returns an `overloaded` error if `count` more leader queries exceed the limit, else undefined.
   */
  overloadedByQueries(count: number): CallResult | undefined {
    const { maxPendingReads } = this.#runtime.settings;
    const pending = this.queues.leaderQuery.length + this.#options.queries.length;
    if (pending + this.forwardSender.queries + count <= maxPendingReads) return undefined;
    return { type: 'error', error: tooManyPending('maxPendingReads', maxPendingReads) };
  }

  /** Returns an `overloaded` error if `count` more commands exceed a limit, else undefined. */
  overloadedBy(count: number, bytes: number): CallResult | undefined {
    const { maxPendingCommands, maxPendingBytes } = this.#runtime.settings;
    if (this.pendingCommands + count > maxPendingCommands) {
      return { type: 'error', error: tooManyPending('maxPendingCommands', maxPendingCommands) };
    }
    if (this.pendingBytes + bytes <= maxPendingBytes) return undefined;
    return { type: 'error', error: tooManyPending('maxPendingBytes', maxPendingBytes) };
  }

  #takeForwarded(request: ForwardRequest, work: ForwardedWork, batch: ResultBatch): void {
    const { environment, settings } = this.#runtime;
    const overload = this.#overloadedByForwarded(request.kind, work.commands);
    if (overload !== undefined) {
      work.commands.forEach((_, slot) => batch.settle(slot, overload));
      return;
    }
    const deadline = environment.now() + Math.min(work.timeoutMs, settings.requestTimeoutMs * 100);
    this.queues[request.kind].addForwarded(work.commands, batch, deadline);
  }

  #overloadedByForwarded(
    kind: ForwardKind,
    commands: readonly Uint8Array[],
  ): CallResult | undefined {
    if (kind === 'leaderQuery') return this.overloadedByQueries(commands.length);
    if (kind !== 'propose') return undefined;
    let bytes = 0;
    for (const command of commands) bytes += command.length;
    return this.overloadedBy(commands.length, bytes);
  }
}
