/**
 * One iteration of the main loop, which decides the order of effects. Nothing is awaited in an
 * iteration, so nothing can change between checking the role and appending.
 */
import { unreachable } from '../base/index.ts';
import { encodeRecords } from '../log-store/index.ts';
import type { Membership, Message, NodeId, Output, RaftEvent, Term } from '../raft/index.ts';
import type { PeerIdentity, PeerMessage } from '../transport/index.ts';
import type { Engine } from './engine.ts';
import { entriesCommitted } from './runtime/command-events.ts';
import type { LoopScheduler } from './runtime/loop-scheduler.ts';
import { MessageLogger } from './runtime/message-logger.ts';

export interface MainLoopHooks {
  readonly leaderChanged: () => void;
}

const LEADER_SLEEP_MS = 80;
/**
 * The longest sleep of a follower. With the default settings it exceeds the heartbeat interval, and
 * each heartbeat postpones the timer. So the timer of an idle follower never fires, which halves
 * its iterations.
 */
const FOLLOWER_SLEEP_MS = 120;
/**
 * A follower sleeps at most this fraction of the election timeout, so that stalls are detected when
 * that timeout is short. It may always sleep for `LEADER_SLEEP_MS`.
 */
const FOLLOWER_SLEEP_SHARE = 0.3;
/** A node is idle once it has had a leader, and handled nothing but heartbeats, for this long. */
const IDLE_AFTER_MS = 1_000;
/** The least time between two ticks of an idle node's parts. Their deadlines may be this late. */
const IDLE_TICK_MS = 250;

interface Arrival {
  readonly message: PeerMessage;
  readonly peer: PeerIdentity;
}

export class MainLoop {
  readonly #engine: Engine;
  readonly #scheduler: LoopScheduler;
  readonly #hooks: MainLoopHooks;
  #tickedAt: number;
  #activeAt: number;
  #partsTickedAt = -Infinity;
  readonly #messages: MessageLogger;
  #inbox: Arrival[] = [];
  #lostPeers: NodeId[] = [];
  #afterIteration: (() => void)[] = [];
  /** The last term in which this node knew a leader, so that each leader change is counted once. */
  #ledTerm: Term | undefined;

  constructor(engine: Engine, scheduler: LoopScheduler, hooks: MainLoopHooks) {
    this.#engine = engine;
    this.#scheduler = scheduler;
    this.#hooks = hooks;
    const { environment } = engine.context.runtime;
    this.#tickedAt = this.#activeAt = environment.now();
    this.#messages = new MessageLogger(environment);
  }

  received(message: PeerMessage, peer: PeerIdentity): void {
    this.#inbox.push({ message, peer });
    this.#engine.peers.alive(peer);
    this.#engine.peers.positions.received(message, peer);
    const isHeartbeat = message.type === 'heartbeatRequest' || message.type === 'heartbeatResponse';
    if (!isHeartbeat) this.#activeAt = this.#tickedAt;
    // An idle node has no other arrivals to batch this one with.
    if (this.isIdle || this.#isHurried()) this.#scheduler.run();
    else this.#scheduler.schedule();
  }

  /** Called when a call is queued. A lone voter never hurries: its callers could starve all I/O. */
  queued(): void {
    if (this.#isHurried() && this.#engine.raft.membership.voters.length > 1) {
      this.#scheduler.hurry();
    }
  }

  /**
   * In an overloaded process, waiting for more arrivals makes a follower's put a third slower, and
   * a leader's twice as slow. But a backlog must not be applied for 10 ms after each message.
   */
  #isHurried(): boolean {
    const { context, applier } = this.#engine;
    return context.runtime.stalls?.isOverloaded === true && !applier.hasWork;
  }

  get isIdle(): boolean {
    const hasLeader = this.#engine.raft.leader !== undefined;
    return hasLeader && this.#tickedAt - this.#activeAt >= IDLE_AFTER_MS;
  }

  /**
   * Called when a peer's message has begun to arrive. It only postpones timeouts, so no iteration
   * is scheduled.
   */
  arriving(peer: PeerIdentity): void {
    this.#engine.peers.alive(peer);
    this.#engine.raft.peerSending(peer.id);
  }

  peerLost(id: NodeId): void {
    this.#lostPeers.push(id);
    this.#scheduler.schedule();
  }

  /** Runs `check` at the end of every iteration until it returns true. */
  until(check: () => boolean): void {
    const again = (): void => {
      if (!check()) this.#afterIteration.push(again);
    };
    again();
  }

  /**
   * When the next iteration must run if nothing arrives before. While calls are pending, that is at
   * every tick, for their retries and deadlines. Otherwise it is at the next heartbeat, after the
   * longest sleep, or when the state machine has a command due, whichever is first. If the timer
   * fires late, the process has stalled.
   */
  get nextIterationAt(): number {
    const { raft, context, leaderSide, lease } = this.#engine;
    const { tickMs } = context.runtime.settings;
    if (this.#hasWaiting()) return this.#tickedAt + tickMs;
    const restMs = Math.min(this.#maxSleepMs(), leaderSide.idleMs);
    const maxTicks = Math.max(1, Math.floor(restMs / tickMs));
    return this.#tickedAt + Math.min(raft.ticksUntilDue, lease.ticksUntilDue, maxTicks) * tickMs;
  }

  isTickDue(now: number): boolean {
    return now - this.#tickedAt >= this.#engine.context.runtime.settings.tickMs;
  }

  #maxSleepMs(): number {
    const { raft, context } = this.#engine;
    if (raft.role !== 'follower') return LEADER_SLEEP_MS;
    const shareMs = FOLLOWER_SLEEP_SHARE * context.runtime.settings.electionTimeoutMs;
    return Math.max(LEADER_SLEEP_MS, Math.min(FOLLOWER_SLEEP_MS, shareMs));
  }

  #hasWaiting(): boolean {
    const { calls, reads, writer } = this.#engine;
    return calls.isWaiting || reads.length + this.#afterIteration.length > 0 || !writer.idle;
  }

  run(): void {
    const now = this.#engine.context.runtime.environment.now();
    // Ticks come first: a lease may only be trusted once all elapsed time is counted.
    const elapsed = this.#advanceTicks(now);
    if (elapsed === 'ticks') this.#tickParts(now);
    this.#scheduler.runCompletions();
    this.#drainInbox();
    if (elapsed === 'stall') {
      // What has arrived meanwhile comes before the deadlines: it may complete calls, and it shows
      // that peers are alive.
      this.#handleOutputAndApply();
      this.#tickParts(now);
    }
    this.#engine.lease.regain();
    this.#submitCalls(now);
    this.#handleOutputAndApply();
    this.#engine.lease.update();
    this.#failCallsIfRemoved();
    this.#engine.calls.forwardReceiver.flush();
    this.#engine.context.options.transport.flush();
    this.#runChecks();
  }

  #handleOutputAndApply(): void {
    const { raft, applier, reads, leaderSide, calls } = this.#engine;
    const before = applier.index;
    let unfinished: boolean;
    do {
      this.#drainOutput();
      // Applying may take long, so flush the queued messages first.
      if (applier.hasWork) this.#engine.context.options.transport.flush();
      unfinished = applier.run();
      if (applier.isReadable) reads.applied(applier.index);
      else if (reads.length > 0 && leaderSide.servesQueries) reads.confirmed();
      // Applying may have made a command due, which is proposed and written in this iteration.
    } while (!unfinished && raft.hasOutput());
    if (unfinished) this.#drainOutput();
    // Committed entries no longer count against `maxUncommittedBytes`, so queued commands may fit
    // now.
    const hasCapacity = calls.queues.propose.length > 0 && applier.index > before;
    if (unfinished || hasCapacity) this.#scheduler.schedule();
  }

  #advanceTicks(now: number): 'none' | 'ticks' | 'stall' {
    const { raft, context, pace } = this.#engine;
    const { tickMs, electionTimeoutMs } = context.runtime.settings;
    const due = Math.floor((now - this.#tickedAt) / tickMs);
    if (due <= 0) return 'none';
    this.#tickedAt += due * tickMs;
    this.#engine.lease.ticked(due, this.#tickedAt);
    pace.update(now);
    const stalledTicks = due - this.#maxSleepMs() / tickMs - 1;
    // The timeouts allow for the usual stalls of a busy process.
    const usualTicks = stalledTicks > 0 ? pace.usualStallTicks : 0;
    // Cap the ticks made up after a stall: this many already expire every lease.
    const maxTicks = 2 * Math.ceil(electionTimeoutMs / tickMs) + usualTicks;
    for (let i = Math.min(due, maxTicks); i > 0; i--) {
      if (stalledTicks > usualTicks) this.#markPeersAlive();
      raft.tick();
    }
    return stalledTicks > 0 ? 'stall' : 'ticks';
  }

  #tickParts(now: number): void {
    const { raft, clock, leaderSide, parts } = this.#engine;
    if (raft.leader === undefined || this.#hasWaiting()) this.#activeAt = now;
    if (this.isIdle && now - this.#partsTickedAt < IDLE_TICK_MS) {
      // Cluster time must not skip a tick, and sessions, keys and timers must expire on time.
      if (raft.role === 'leader') clock.stamp();
      if (leaderSide.idleMs <= 0) leaderSide.tick();
      return;
    }
    this.#partsTickedAt = now;
    for (const part of parts) part.tick?.(now);
    for (const part of parts) part.expire?.(now);
  }

  /**
   * Fails all calls on a removed node, which gets no further entries, so that clients try a member.
   */
  #failCallsIfRemoved(): void {
    const { raft, applier, ownMembership, parts } = this.#engine;
    if (raft.leader !== undefined || applier.index < raft.commitIndex) return;
    if (ownMembership.fault?.code !== 'removed-node') return;
    for (const part of parts) part.expire?.(Infinity);
  }

  /**
   * Treats all connected peers as just heard. Their messages may be waiting in the sockets of this
   * stalled process, so a stall must not count as their silence. It still counts against leases.
   */
  #markPeersAlive(): void {
    const { peers, raft } = this.#engine;
    for (const { id } of peers.all()) raft.peerSending(id);
  }

  #drainInbox(): void {
    const arrivals = this.#inbox;
    this.#inbox = [];
    for (const { message, peer } of arrivals) this.#handleMessage(message, peer);
    const lost = this.#lostPeers;
    this.#lostPeers = [];
    for (const id of lost) {
      this.#engine.raft.peerUnreachable(id);
      this.#engine.calls.forwardSender.lost(id);
    }
    // Stop dialing a removed node: another node may get its address.
    if (lost.length > 0) this.#engine.peers.announce();
  }

  #handleMessage(message: PeerMessage, peer: PeerIdentity): void {
    const { raft, clock, peers, calls, comparisons, repair } = this.#engine;
    const { received } = this.#engine.context.runtime.instruments;
    received.add(message.type);
    if (message.type === 'heartbeatResponse') this.#engine.sender.roundTrips.received(message);
    if (message.type === 'forwardRequest') {
      calls.forwardReceiver.received(message);
    } else if (message.type === 'forwardResponse') {
      calls.forwardSender.received(message);
    } else if (message.type === 'stateHash' || message.type === 'stateDetail') {
      comparisons.received(message);
    } else if (message.type === 'relief') {
      repair.relief(message);
    } else if (message.type === 'busy') {
      this.#engine.pace.received(message);
    } else if (!peers.counts(message, peer)) {
      this.#ignored(message, "the sender's store id differs from that in the membership");
    } else {
      if (message.type === 'appendRequest') raft.setObserved(this.#isObserved());
      const reason = raft.step(message);
      if (reason === undefined) this.#messages.received(message);
      else this.#ignored(message, reason);
      if (reason === undefined) repair.received(message);
      const leads = message.type === 'heartbeatRequest' || message.type === 'appendRequest';
      if (leads && message.term === raft.term) {
        peers.heard(peer.id);
        clock.heardLeader();
      }
      if (message.type === 'heartbeatRequest') this.#scheduler.postpone();
      if (message.type === 'preVoteRequest') this.#respondToRemoved(message);
    }
  }

  #isObserved(): boolean {
    const { calls, reads, context } = this.#engine;
    return calls.isWaiting || reads.length > 0 || context.options.isObserved?.() !== false;
  }

  #ignored(message: Message, reason: string): void {
    this.#engine.context.runtime.instruments.ignored.add(reason);
    this.#messages.ignored(message, reason);
  }

  #respondToRemoved(message: Message): void {
    const notice = this.#engine.ownMembership.noticeFor(message);
    if (notice !== undefined) this.#engine.sender.send(notice);
  }

  /** All calls of one iteration form one batch: one append, one read index, one message. */
  #submitCalls(now: number): void {
    const { calls, reads, applier, leaderSide, health } = this.#engine;
    leaderSide.open();
    calls.submit(now);
    // The renewals of sessions are among the reads by now.
    if (reads.length > 0) health.beforeReads();
    reads.submit(now, applier.isReadable ? applier.index : undefined);
  }

  #drainOutput(): void {
    const { raft, applier } = this.#engine;
    while (raft.hasOutput()) {
      this.#perform(raft.takeOutput());
      // If the store wrote synchronously, handle the completion in this iteration.
      this.#scheduler.runCompletions();
    }
    if (!applier.hasBacklog) this.#engine.entryReader.resume();
  }

  /** Carries out one Raft output. The numbered steps are those drawn in ARCHITECTURE.md. */
  #perform(output: Output): void {
    const { writer, applier, reads, entryReader } = this.#engine;
    const { repair, snapshotReceiver } = this.#engine;
    // Encode the entries once, so that the same bytes are sent and stored.
    if (output.persist !== undefined) {
      this.#activeAt = this.#tickedAt;
      encodeRecords(output.persist.entries);
      this.#engine.proposals.encoded(output.persist.entries);
    }
    // 1. Entries are sent to followers before the leader's own write: a store may block this thread
    //    until it has synced.
    for (const message of output.sendNow) this.#send(message);
    if (output.persist !== undefined) this.#engine.context.options.transport.flush();
    // 2., 3. Votes and acknowledgements are sent once the state they report is durable.
    writer.write(output.persist, output.sendAfterPersist);
    // 4. Committed entries wait for the applier, which runs after this.
    const { forwardSender } = this.#engine.calls;
    if (output.restore !== undefined) {
      forwardSender.skipped(output.restore);
      applier.restore(output.restore);
    }
    forwardSender.committed(output.committed);
    applier.add(output.committed);
    entriesCommitted(this.#engine.context.runtime, output.committed);
    // 5. The remaining outputs may be handled in any order.
    for (const result of output.reads) reads.onResult(result);
    for (const request of output.fetch) entryReader.wanted(request);
    for (const request of output.snapshotReads) repair.wanted(request);
    for (const chunk of output.snapshotChunks) snapshotReceiver.received(chunk);
    for (const event of output.events) this.#observe(event);
  }

  #send(message: Message): void {
    if (message.type === 'timeoutNowRequest') this.#engine.lease.update();
    this.#engine.sender.send(message);
  }

  #observe(event: RaftEvent): void {
    const { leaderSide, peers, transfers, context } = this.#engine;
    const { environment, instruments } = context.runtime;
    switch (event.type) {
      case 'roleChanged':
        if (environment.logsDebug === true) {
          environment.log('debug', `${event.role} in term ${event.term}`);
        }
        if (event.role === 'candidate') instruments.elections.add(1);
        leaderSide.roleChanged(event.role);
        return;
      case 'leaderChanged':
        this.#engine.ownMembership.leaderChanged(event.leader);
        this.#leaderChanged(event.leader, event.term);
        return;
      case 'membershipChanged':
        this.#engine.ownMembership.changed();
        peers.announce();
        environment.log('info', describeMembers(event.membership));
        return;
      case 'transferEnded':
        transfers.ended(event);
        return;
      default:
        unreachable(event);
    }
  }

  #leaderChanged(leader: NodeId | undefined, term: Term): void {
    const { environment, instruments } = this.#engine.context.runtime;
    environment.log('info', `${leader ?? 'nobody'} is the leader in term ${term}`);
    if (leader !== undefined && term !== this.#ledTerm) {
      this.#ledTerm = term;
      instruments.leaderChanges.add(1);
    }
    this.#hooks.leaderChanged();
  }

  #runChecks(): void {
    const checks = this.#afterIteration;
    this.#afterIteration = [];
    for (const check of checks) check();
  }
}

function describeMembers({ voters, outgoing, learners }: Membership): string {
  const others = learners.length === 0 ? '' : `, learners: ${learners.join(', ')}`;
  const before = outgoing.length === 0 ? '' : ` (until now: ${outgoing.join(', ')})`;
  return `voters: ${voters.join(', ')}${before}${others}`;
}
