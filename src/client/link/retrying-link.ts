import { ResumableWatch, type ResumableWatchHost } from './resumable-watch.ts';
import {
  HoldfastError,
  isRecovered,
  jitteredBackoffMs,
  limitFields,
  lineageOf,
  type Backoff,
  type Consistency,
  recoveryIn,
} from '../../base/index.ts';
import type { DirectReads } from '../../protocol/index.ts';
import type { OwnEndpointOptions, OwnNode } from './own-endpoint.ts';
import { OwnFollower } from './own-follower.ts';
import { timeoutError } from './timeout-error.ts';
import { attemptTimeoutMs, mayMoveEarly } from './attempt-timeout.ts';
import { areCallsObserved, observed } from './call-events.ts';
import type { ClusterPin } from './cluster-pin.ts';
import type { Connection } from './connection.ts';
import { Connector } from './connector.ts';
import { Detour, type OtherNodes } from './detour.ts';
import { Endpoints } from './endpoints.ts';
import { WriteBatcher, mayBeBatched } from './write-batcher.ts';
import { NodeLink } from './node-link.ts';
import { type CallHost, PendingCall } from './pending-call.ts';
import { Deadlines } from '../time/deadlines.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { TRANSIENT_CODES } from './errors.ts';
import {
  type CallOutcome,
  type Link,
  type LinkResult,
  type LinkCall,
  type OpenEndpoint,
  type WatchAttachment,
  type WatchSubscriber,
} from './link.ts';
import { withFaults } from './dial-faults.ts';

export interface RetryingLinkOptions extends Pick<OwnEndpointOptions, 'program'> {
  readonly endpoints: readonly string[] | Endpoints;
  readonly open: OpenEndpoint;
  /** Ties the client to one cluster, and lets it follow that cluster through restores. */
  readonly pin?: ClusterPin;
  readonly environment: ClientEnvironment;
  /**
   * Whether to connect to the leader. False when the only endpoint forwards requests to the leader,
   * as an embedded node does.
   */
  readonly followLeader: boolean;
  /** For an embedded node: the nodes to use while it is cut off from the leader. */
  readonly others?: OtherNodes | undefined;
  /** For a replica: its node, which serves reads while it follows. */
  readonly own?: OwnNode | undefined;
  /** Maximum number of calls in progress. Further calls are rejected with `overloaded`. */
  readonly maxInFlight: number;
  readonly connectTimeoutMs: number;
  /** Idle time for detecting an unresponsive node (see `IdleTimer`); 0 disables the checks. */
  readonly silenceMs: number;
  /** The pause after all endpoints have failed, if not the one that suits a network. */
  readonly redial?: Backoff;
}

const RETRY_BACKOFF: Backoff = { firstMs: 10, maxMs: 500 };
const REJECTIONS_BEFORE_MOVING = 2;
/**
 * Minimum wait after which a call without a response counts towards failing over to another node. A
 * call with a shorter timeout says nothing about the node.
 */
const MIN_NO_RESPONSE_MS = 500;

/**
 * Sends calls and watches to a cluster over one main connection, which moves to another node when
 * necessary.
 */
export class RetryingLink implements Link {
  readonly #options: RetryingLinkOptions;
  readonly #endpoints: Endpoints;
  readonly #connector: Connector;
  readonly #detour: Detour | undefined;
  readonly #follower: OwnFollower | undefined;
  /**
   * A second connection to a node, for session renewals that would queue behind a large value on
   * the main connection.
   */
  #renewalLink: NodeLink | undefined = undefined;
  readonly #deadlines: Deadlines<PendingCall>;
  /** Calls that wait for a connection, in the order in which they will be sent. */
  #waiting = new Set<PendingCall>();
  readonly #batcher: WriteBatcher;
  readonly #watches = new Set<ResumableWatch>();
  #check: () => void = () => {};
  readonly #restoreListeners: (() => void)[] = [];
  #closed = false;
  #closedReason = 'finish all calls before close() of the client, or stop() of the node';

  constructor(options: RetryingLinkOptions) {
    this.#options = options;
    this.#deadlines = new Deadlines(options.environment);
    this.#batcher = new WriteBatcher((call, outcome) => this.#send(call, outcome));
    const { endpoints, environment } = options;
    this.#endpoints =
      endpoints instanceof Endpoints ? endpoints : new Endpoints(endpoints, environment);
    this.#connector = new Connector({
      ...options,
      endpoints: this.#endpoints,
      events: {
        ready: (connection) => this.#ready(connection),
        leaderless: () => this.#detour?.observe(),
        deposed: (connection) => this.#shortenAttempts(connection),
        unreachable: () => this.#unreachable(),
        arrival: () => this.#check(),
        slow: (connection) => this.#divertRenewals(connection),
        superseded: (connection) => this.#moveCallsFrom(connection),
        restored: (clusterId) => this.#restored(clusterId),
      },
    });
    this.#follower =
      options.own &&
      new OwnFollower({
        ...options,
        own: options.own,
        arrival: () => this.#check(),
        leaderless: (connection) => this.#moveCallsFrom(connection),
      });
    this.#detour =
      options.others &&
      new Detour({
        ...options,
        ...options.others,
        waitedMs: () => environment.now() - this.#deadlines.all().reduce(earliestStart, Infinity),
        home: () => this.#connector.current,
        arrival: () => this.#check(),
        moved: (from) => {
          // An own node without data knows no level, and writes would lose their order.
          this.#connector.level = Math.max(this.#connector.level, from?.level ?? 0);
          if (from !== undefined) this.#moveCallsFrom(from);
          this.#moveWatches();
        },
      });
  }

  get nodeId(): string {
    return this.#connector.current?.nodeId ?? '';
  }

  get clusterId(): string {
    return this.#options.pin?.clusterId ?? '';
  }

  get isLeaderless(): boolean {
    return this.#connector.current?.leader === '';
  }

  get mayHaveFollower(): boolean {
    return this.#follower !== undefined;
  }

  get revision(): number {
    return this.#connector.current?.revision ?? 0;
  }

  /** The highest reported level, which also holds between connections and on a node that lags. */
  get level(): number {
    const { level, current } = this.#connector;
    return Math.max(level, current?.level ?? 0, this.#detour?.connection?.level ?? 0);
  }

  get localAddress(): string | undefined {
    return this.#connector.current?.localAddress;
  }

  onArrival(check: () => void): void {
    this.#check = check;
  }

  onRestore(listener: () => void): void {
    this.#restoreListeners.push(listener);
  }

  call(call: LinkCall): Promise<LinkResult> {
    return new Promise((resolve, reject) => {
      this.begin(call, { onResponse: resolve, failed: reject });
    });
  }

  begin(call: LinkCall, reportTo: CallOutcome): void {
    const outcome = observed(call.request, reportTo);
    const rejection = this.#admissionError(call);
    if (rejection !== undefined) {
      outcome.failed(rejection);
      return;
    }
    if (mayBeBatched(call, this.#connector.current?.level ?? 0)) {
      this.#batcher.add(call, outcome);
      return;
    }
    if (call.request.type === 'propose') this.#batcher.flush();
    this.#send(call, outcome);
  }

  direct(consistency: Consistency, minRevision: number): DirectReads | undefined {
    const main = this.#connector.current;
    // The node would decline, but asking it adds a tenth to the calls of a get on a leader.
    if (consistency !== 'local' && (main === undefined || main.voters > 1)) return undefined;
    if (this.#closed || areCallsObserved()) return undefined;
    const direct =
      main?.direct ?? this.#follower?.insteadOf(main, consistency, minRevision)?.direct;
    if (direct !== undefined) this.#check();
    return direct;
  }

  #send(call: LinkCall, outcome: CallOutcome): PendingCall | undefined {
    const ended = this.#endedError(call);
    if (ended !== undefined) {
      outcome.failed(ended);
      return undefined;
    }
    const pending = new PendingCall(call, this.#options.environment.now(), this.#host, outcome);
    this.#deadlines.add(pending);
    this.#dispatch(pending);
    return pending;
  }

  watch(subscriber: WatchSubscriber): WatchAttachment {
    const watch = new ResumableWatch(subscriber, this.#options.environment, this.#watchHost);
    if (this.#closed) {
      subscriber.ended(this.#closedError());
    } else {
      this.#watches.add(watch);
      this.#detour?.observe();
      this.#attachWatch(watch);
    }
    return watch;
  }

  /**
   * Closes the link because the cluster can no longer be reached. The errors of all calls contain
   * the reason.
   */
  giveUp(why: string): void {
    this.#closedReason = why;
    this.close();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    const error = this.#closedError();
    for (const call of this.#deadlines.all()) call.fail(error);
    this.#deadlines.disarm();
    for (const watch of this.#watches) watch.end(error);
    this.#detour?.close();
    this.#follower?.disconnect();
    this.#connector.close();
    this.#renewalLink?.close();
  }

  /** Returns an error if the link is closed, or the call's signal is aborted. */
  #endedError({ deadline: { signal }, isBatch }: LinkCall): HoldfastError | undefined {
    if (this.#closed) return this.#closedError();
    if (signal?.aborted !== true || isBatch === true) return undefined;
    const cause: unknown = signal.reason;
    return new HoldfastError('aborted', 'the signal was aborted before the call', { cause });
  }

  #admissionError(call: LinkCall): HoldfastError | undefined {
    const ended = this.#endedError(call);
    if (ended !== undefined) return ended;
    const inFlight = this.#deadlines.size + this.#batcher.size;
    if (inFlight < this.#options.maxInFlight) return undefined;
    // A busy client must keep its sessions, and release its locks.
    if (call.request.type === 'leaderQuery' || call.isEssential === true) return undefined;
    const limit = `maxInFlight of ${this.#options.maxInFlight} calls`;
    const fields = limitFields('maxInFlight', this.#options.maxInFlight);
    return new HoldfastError('overloaded', `${limit} reached: wait for some to complete`, {
      fields,
    });
  }

  #dispatch(call: PendingCall): void {
    this.#detour?.observe();
    const away = this.#detour?.connection;
    const main = away === undefined || isLocal(call.call.request) ? this.#main() : away;
    const connection = this.#followerFor(call, main) ?? main;
    if (connection === undefined) this.#waiting.add(call);
    else connection.send(call);
  }

  #main(): Connection | undefined {
    const main = this.#connector.main();
    if (this.#follower === undefined || main?.isToLeader === true) return main;
    return this.#follower.whileDialing(this.clusterId) ?? main;
  }

  #followerFor({ call, failures }: PendingCall, main?: Connection): Connection | undefined {
    const { request, minRevision } = call;
    if (minRevision === undefined || request.type !== 'query' || failures > 0) return undefined;
    return this.#follower?.insteadOf(main, request.consistency, minRevision);
  }

  /**
   * Moves the idempotent calls from an unresponsive connection to the main one. Other calls cannot
   * be resent safely, and stay in case their node still responds.
   */
  #moveCallsFrom(connection: Connection): void {
    for (const exchange of connection.exchanges()) {
      const mayMove = exchange instanceof PendingCall && exchange.call.repeatable;
      if (mayMove && exchange.leave(connection)) this.#dispatch(exchange);
    }
  }

  /** A deposed leader may be cut off, so its calls must leave time for another node. */
  #shortenAttempts(connection: Connection): void {
    if (!this.#endpoints.hasSeveral) return;
    for (const exchange of connection.exchanges()) {
      if (exchange instanceof PendingCall && mayMoveEarly(exchange.call))
        exchange.shorten(connection);
    }
  }

  /**
   * Moves pending session renewals to a second connection to the same node. Queued behind a large
   * value, they could arrive after their sessions have expired.
   */
  #divertRenewals(connection: Connection): void {
    const { address } = connection;
    // Close a renewal connection to a different node. Its renewals are retried on the main one.
    if (this.#renewalLink?.address !== address) this.#renewalLink?.close();
    for (const call of this.#deadlines.all()) {
      if (call.call.request.type !== 'leaderQuery' || !call.leave(connection)) continue;
      this.#renewalLink ??= this.#openRenewalLink(address);
      this.#renewalLink.send(call);
    }
  }

  #openRenewalLink(address: string): NodeLink {
    return new NodeLink({
      ...this.#options,
      address,
      isTemporary: true,
      arrival: () => this.#check(),
      closed: () => {
        this.#renewalLink = undefined;
      },
    });
  }

  #attachWatch(watch: ResumableWatch): void {
    if (this.#closed || watch.isAttached || !watch.isWanted) return;
    (this.#detour?.connection ?? this.#connector.main())?.send(watch);
  }

  #ready(connection: Connection): void {
    const waiting = this.#waiting;
    this.#waiting = new Set();
    for (const call of waiting) {
      if (connection.isOpen) connection.send(call);
      else this.#waiting.add(call);
    }
    this.#moveWatches();
  }

  /** Moves watches off older connections: on a partitioned node they would get no more events. */
  #moveWatches(): void {
    for (const watch of this.#watches) {
      const connection = this.#detour?.connection ?? this.#connector.current;
      if (watch.isWanted && connection?.isOpen === true) watch.leave(connection);
      this.#attachWatch(watch);
    }
  }

  /**
   * Handles the move to a restored cluster: fails the writes that the former cluster may have
   * applied. The backup may contain them, but the restored cluster has no session with which to
   * deduplicate a retry. Watches need no handling here: their revisions precede the restored
   * cluster's history, so it ends them with `compacted`; see `across-recovery.ts`.
   */
  #restored(clusterId: string): void {
    this.#connector.level = 0;
    const source = isRecovered(clusterId) ? 'a surviving replica' : 'a backup';
    const hasLostAll = recoveryIn(clusterId).recovery?.keptRevision === 0;
    const isEmpty = hasLostAll || lineageOf(clusterId).ancestors.length === 0;
    const how = isEmpty ? 'has begun again without data' : `was restored from ${source}`;
    const news = `the cluster ${how}, as ${clusterId}`;
    const text = `${news}: it may not include this write, so read before you repeat the write`;
    const error = new HoldfastError('connection-lost', text);
    for (const call of this.#deadlines.all()) if (call.inDoubt) call.fail(error);
    this.#renewalLink?.close();
    this.#follower?.disconnect();
    for (const listener of this.#restoreListeners) listener();
    const losses = 'its sessions and locks are lost, and so are writes that it lacks';
    this.#options.environment.warn?.(`${news}. This client uses it from now on: ${losses}`);
  }

  #unreachable(): void {
    const code = this.#connector.commonRejection();
    if (code === undefined) return;
    const reasons = this.#connector.describe();
    const fields = this.#connector.rejections().find(({ reason }) => reason !== undefined);
    const error = new HoldfastError(code, `no endpoint accepts this client: ${reasons}`, {
      fields,
    });
    withFaults(error, this.#connector.faults());
    for (const call of this.#waiting) call.fail(error);
    for (const watch of this.#watches) watch.end(error);
  }

  readonly #host: CallHost = {
    now: () => this.#options.environment.now(),
    setTimer: (delayMs, callback) => this.#options.environment.setTimer(delayMs, callback),
    attemptTimeoutMs: (call, connection, sentAtMs) =>
      attemptTimeoutMs(call, sentAtMs, !connection.isWorthWaiting && this.#endpoints.hasSeveral),
    again: (call, pause, pauseMs) => this.#again(call, pause, pauseMs),
    rejected: (connection, error) => {
      if (error.leader !== undefined) this.#connector.leaderAt(error.leader);
      // An embedded node may have been installed again, in a cluster of a lower level.
      if (error.code === 'invalid-command') this.#connector.level = 0;
      // Only a spare knows the leader and still cannot forward.
      if (error.code === 'no-leader' && error.leader !== undefined)
        this.#connector.failOver(connection);
      else if (error.code === 'timeout' && connection.isMerelySlow) return;
      else if (TRANSIENT_CODES.has(error.code)) this.#countFailure(connection);
    },
    onNoResponse: (connection, forMs) => {
      if (forMs >= MIN_NO_RESPONSE_MS && !connection.isMerelySlow) this.#countFailure(connection);
    },
    postponed: (call) => this.#deadlines.add(call),
    expired: (call) =>
      call.fail(timeoutError(call, this.#waiting.has(call) ? this.#connector : undefined)),
    settled: (call) => {
      this.#deadlines.delete(call);
      this.#waiting.delete(call);
      this.#renewalLink?.drop(call);
    },
  };

  readonly #watchHost: ResumableWatchHost = {
    attach: (watch) => this.#attachWatch(watch),
    rejected: (connection, error) => this.#host.rejected(connection, error),
    closed: (watch) => void this.#watches.delete(watch),
  };

  /**
   * Counts a rejection or a missing response, and tries another node after several in a row. The
   * node may be partitioned, or its clock may be so slow that its responses come late.
   */
  #countFailure(connection: Connection): void {
    if (this.#follower?.uses(connection) === true) return this.#follower.disconnect();
    if (connection.countRejection() < REJECTIONS_BEFORE_MOVING) return;
    this.#connector.failOver(connection);
  }

  #again(call: PendingCall, pause: boolean, pauseMs?: number): void {
    if (this.#closed) {
      call.fail(this.#closedError());
      return;
    }
    if (!pause) {
      this.#dispatch(call);
      return;
    }
    const { environment } = this.#options;
    const delayMs =
      pauseMs ?? jitteredBackoffMs(RETRY_BACKOFF, call.failures, environment.random());
    call.pausing(
      environment.setTimer(delayMs, () => {
        call.pauseEnded();
        this.#dispatch(call);
      }),
    );
  }

  #closedError(): HoldfastError {
    return new HoldfastError('closed', `this registry is closed: ${this.#closedReason}`);
  }
}

function earliestStart(earliestMs: number, { beganAtMs }: PendingCall): number {
  return Math.min(earliestMs, beganAtMs);
}

/** Whether a node responds to this request from its own state, without the leader. */
function isLocal(request: LinkCall['request']): boolean {
  return request.type === 'query' && request.consistency === 'local';
}
