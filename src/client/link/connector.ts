import { backoffMs, fieldsOf, unreachable, type ErrorFields } from '../../base/index.ts';
import { Connection, type ConnectionEvents } from './connection.ts';
import type { ConnectorOptions } from './connector-options.ts';
import { FIRST_DIAL, nextDial, stepAfterFailure, type Dial, type DialEvent } from './dial.ts';
import { LeaderLookup } from './leader-lookup.ts';
import type { RejectionCode } from './link.ts';
import { Rounds } from './rounds.ts';
import type { DialFault, EndpointFault } from './dial-faults.ts';

/** Why an endpoint rejected the client or could not be reached. */
interface Rejection {
  readonly reason: string;
  readonly code: RejectionCode | undefined;
  readonly fault?: DialFault | undefined;
}

/**
 * The handshake timeout doubles after each failed round over all endpoints, up to this multiple of
 * the connect timeout. Reconnecting sooner would only add to a busy node's load.
 */
export const MAX_TIMEOUT_FACTOR = 8;
/**
 * Minimum lifetime of a successful main connection. One that closes sooner counts as a failed
 * attempt, so the reconnect backoff keeps growing.
 */
const MIN_UPTIME_MS = 100;
/** Time before the client tries again to connect to a leader that it could not reach. */
const LEADER_RETRY_MS = 2_000;
/** The same behind a load balancer, where each attempt may cost a timeout. */
const HIDDEN_LEADER_RETRY_MS = 30_000;
/** Maximum number of leader redirects that the client follows within `LEADER_RETRY_MS`. */
const MAX_LEADERS_TRIED = 8;
/**
 * How long the connected node may know no leader before the client tries another node. Such a node
 * may be partitioned from the cluster.
 */
const LEADERLESS_MS = 3_000;
/** The same for a client that has no cluster yet, whose first call should not time out. */
const UNBOUND_LEADERLESS_MS = 500;
/** The shortest pause after a search that has found no other node. */
const SEARCH_AGAIN_MS = 500;

/**
 * Keeps one main connection: to the leader if it can be reached, otherwise to any endpoint. It
 * tries the endpoints one after another, and backs off after each unsuccessful round.
 */
export class Connector {
  readonly #options: ConnectorOptions;
  readonly #lookup: LeaderLookup;
  readonly #rounds: Rounds;
  readonly #all = new Set<Connection>();
  readonly #rejections = new Map<string, Rejection>();
  readonly #avoidUntil = new Map<string, number>();
  #main: Connection | undefined = undefined;
  #mainSince = 0;
  #dial: Dial<Connection> = FIRST_DIAL;
  #leader = '';
  /** The highest level that any connection has reported. */
  level = 0;
  /**
   * The time since which the main connection has reported no leader; Infinity while one is known.
   */
  #leaderlessSince = Infinity;
  #leadersTriedAt: number[] = [];
  #cancelLeaderRetry: (() => void) | undefined = undefined;
  #cancelLeaderWatch: (() => void) | undefined = undefined;

  constructor(options: ConnectorOptions) {
    this.#options = options;
    this.#rounds = new Rounds(options.environment, options.redial);
    const named = (address: string): void => {
      if (this.#main?.isSilent === true) this.leaderAt(address);
    };
    this.#lookup = new LeaderLookup({ ...options, named });
  }

  get current(): Connection | undefined {
    return this.#main;
  }

  /**
   * Returns the main connection. If there is none, starts connecting and returns undefined; the
   * event `ready` follows later.
   */
  main(): Connection | undefined {
    if (this.#main === undefined) this.#connectNext();
    return this.#main;
  }

  /**
   * Moves the main connection to the leader address that a node reported, if possible. The address
   * may be wrong or unreachable.
   */
  leaderAt(address: string): void {
    this.#leader = address;
    if (!this.#options.followLeader || address === '' || this.#isClosed) return;
    if (this.#main?.address === address || this.#candidate?.address === address) return;
    if (this.#isAvoided(address)) {
      this.#retryLeaderLater();
      return;
    }
    const known = [...this.#all].find((one) => one.isOpen && one.address === address);
    if (known !== undefined) this.#adopt(known);
    else if (this.#main === undefined) this.#rounds.prefer(address);
    else if (this.#mayTryLeader()) this.#connectTo(address);
    else this.#retryLeaderLater();
  }

  /**
   * Rate-limits redirects, so that a node that reports one leader after another cannot make the
   * client connect to all of them.
   */
  #mayTryLeader(): boolean {
    const now = this.#options.environment.now();
    this.#leadersTriedAt = this.#leadersTriedAt.filter((atMs) => now - atMs < LEADER_RETRY_MS);
    if (this.#leadersTriedAt.length >= MAX_LEADERS_TRIED) return false;
    this.#leadersTriedAt.push(now);
    return true;
  }

  /** Handles a node's message about the leader's address; '' when the node knows none. */
  #leaderNamed(address: string, connection: Connection): void {
    if (this.#main === connection) {
      const now = this.#options.environment.now();
      this.#leaderlessSince = address === '' ? Math.min(this.#leaderlessSince, now) : Infinity;
      if (address === '') this.#options.events.leaderless?.();
      else this.#foundLeader();
      this.#watchForLeader(connection, address === '');
    }
    if (address !== '') this.leaderAt(address);
    else if (this.#main === connection) this.#leader = '';
  }

  #foundLeader(): void {
    this.#markClusterLost(false);
    for (const one of this.#all) {
      if (one.isOpen && one.leader === '') this.#options.events.superseded(one);
    }
  }

  /**
   * Fails over to another node if the connected node knows no leader for `LEADERLESS_MS`, even if
   * it rejects no request: a watch would receive nothing from a node that is partitioned or was
   * removed. Repeats until there is a leader, since the other node may be cut off too: quickly at
   * first, while sessions can still be saved.
   */
  #watchForLeader(connection: Connection, isLeaderless: boolean): void {
    this.#cancelLeaderWatch?.();
    this.#cancelLeaderWatch = undefined;
    const { environment } = this.#options;
    if (!isLeaderless || this.#isClosed || !this.#mayMove) return;
    const forMs = environment.now() - this.#leaderlessSince;
    const againMs = Math.min(LEADERLESS_MS, SEARCH_AGAIN_MS + forMs / 10);
    const boundMs = forMs < LEADERLESS_MS ? LEADERLESS_MS - forMs : againMs;
    const waitMs = this.#isUnbound ? UNBOUND_LEADERLESS_MS : Math.ceil(boundMs);
    this.#cancelLeaderWatch = environment.setTimer(waitMs, () => {
      if (this.#main !== connection) return;
      this.failOver(connection);
      this.#watchForLeader(connection, true);
    });
  }

  /** Looks for another node, because this connection's node is not serving requests. */
  failOver(connection: Connection): void {
    const { endpoints, environment } = this.#options;
    if (this.#main !== connection || this.#candidate !== undefined || !this.#mayMove) return;
    const isLost = environment.now() - this.#leaderlessSince >= LEADERLESS_MS;
    if (isLost) {
      this.#markClusterLost(true);
      // A leaderless node may have been removed long ago, and know no current member.
      void endpoints.rediscover();
    }
    const { failures, notBeforeMs } = this.#dial.searches;
    if (environment.now() < notBeforeMs) return;
    const isWide = isLost || this.#isUnbound;
    this.#searchAt(endpoints.alternativesTo(connection.address, failures, isWide));
  }

  #searchAt([address, ...left]: readonly string[]): void {
    if (address === undefined) {
      const notBeforeMs = this.#options.environment.now() + SEARCH_AGAIN_MS;
      this.#on({ type: 'searchFailed', notBeforeMs });
      return;
    }
    const candidate = this.#newConnection(address);
    this.#on({ type: 'search', candidate, left });
    candidate.connect();
  }

  #on(event: DialEvent<Connection>): void {
    this.#dial = nextDial(this.#dial, event);
  }

  get #candidate(): Connection | undefined {
    return this.#dial.phase.candidate;
  }

  get #isClosed(): boolean {
    return this.#dial.phase.type === 'closed';
  }

  /** False for an embedded node's registry, whose only endpoint is always that node. */
  get #mayMove(): boolean {
    return this.#options.followLeader || this.#options.endpoints.hasSeveral;
  }

  get #isUnbound(): boolean {
    return this.#options.pin?.isBound === false;
  }

  #markClusterLost(isLost: boolean): void {
    const { pin } = this.#options;
    if (pin !== undefined) pin.isClusterLost = isLost;
  }

  /** Describes for each endpoint why it could not be used. */
  describe(): string {
    const { all, discoveryFault } = this.#options.endpoints;
    const reasons = [...new Set([...all, ...this.#rejections.keys()])].map((address) => {
      const rejection = this.#rejections.get(address);
      const step = this.#candidate?.address === address ? this.#candidate.slowStep() : '';
      return `${address}: ${rejection?.reason ?? `no response yet${step}`}`;
    });
    if (discoveryFault !== undefined) reasons.push(`discover: ${discoveryFault}`);
    return reasons.join('; ');
  }

  /** Returns the faults behind the words of `describe`. */
  faults(): EndpointFault[] {
    const faults = [...this.#rejections].map(([address, { fault }]) => ({ address, fault }));
    const candidate = this.#candidate;
    if (candidate !== undefined && !this.#rejections.has(candidate.address))
      faults.push({ address: candidate.address, fault: candidate.slowFault });
    if (this.#options.endpoints.discoveryFault !== undefined)
      faults.push({ address: '', fault: 'discovery' });
    return faults;
  }

  /**
   * Returns the error fields of each endpoint's rejection, parsed from its message, because the
   * handshake carries only text.
   */
  rejections(): ErrorFields[] {
    return [...this.#rejections.values()].map(({ code, reason }) =>
      fieldsOf({ code: code ?? 'overloaded', message: reason }),
    );
  }

  /**
   * Returns the code with which all endpoints rejected the client; undefined if the codes differ.
   */
  commonRejection(): RejectionCode | undefined {
    // If the leader rejected the login, that is final, whatever the other endpoints said: replicas
    // without data cannot check a login.
    if (this.#rejections.get(this.#leader)?.code === 'not-logged-in') return 'not-logged-in';
    const { named } = this.#options.endpoints;
    const codes = named.map((address) => this.#rejections.get(address)?.code);
    const first = codes[0];
    return codes.every((code) => code === first) ? first : undefined;
  }

  close(): void {
    this.#on({ type: 'close' });
    this.#rounds.close();
    this.#cancelLeaderRetry?.();
    this.#cancelLeaderWatch?.();
    this.#lookup.close();
    this.#main = undefined;
    for (const connection of this.#all) connection.close('the client is closed');
  }

  #connectNext(): void {
    if (this.#dial.phase.type !== 'idle' || this.#rounds.isBackingOff) return;
    const address = this.#rounds.nextAddress(() => this.#newRound());
    if (address !== undefined) this.#connectTo(address);
    else this.#roundFailed();
  }

  #newRound(): string[] {
    const { endpoints, followLeader } = this.#options;
    const { shuffled, all } = endpoints;
    const round = [...shuffled, ...endpoints.fallbacks(this.#rounds.failures)];
    for (const address of this.#rejections.keys()) {
      if (!all.includes(address)) this.#rejections.delete(address);
    }
    const leader = followLeader && !endpoints.mayBeHidden(this.#leader) ? this.#leader : '';
    const first = leader === '' ? [] : [leader];
    const order = [...first, ...round.filter((address) => address !== leader)];
    const avoided = order.filter((address) => this.#isAvoided(address));
    return [...order.filter((address) => !avoided.includes(address)), ...avoided];
  }

  #isAvoided(address: string): boolean {
    return (this.#avoidUntil.get(address) ?? 0) > this.#options.environment.now();
  }

  #retryLeaderLater(): void {
    this.#cancelLeaderRetry?.();
    this.#cancelLeaderRetry = this.#options.environment.setTimer(LEADER_RETRY_MS, () => {
      this.#cancelLeaderRetry = undefined;
      this.leaderAt(this.#leader);
    });
  }

  #roundFailed(): void {
    this.#on({ type: 'roundFailed' });
    this.#markClusterLost(true);
    void this.#options.endpoints.rediscover();
    this.#rounds.backOff(() => this.#connectNext());
    this.#options.events.unreachable();
  }

  #connectTo(address: string): void {
    const candidate = this.#newConnection(address);
    this.#on({ type: 'dial', candidate });
    candidate.connect();
  }

  #newConnection(address: string): Connection {
    const { open, environment, connectTimeoutMs, silenceMs } = this.#options;
    // The handshake timeout grows only once all addresses have failed. Otherwise a hanging attempt
    // would block later attempts for too long.
    const rounds = this.#main === undefined ? this.#rounds.failures : this.#dial.searches.failures;
    const firstMs = Math.max(connectTimeoutMs, 2 * (this.#main?.handshakeMs ?? 0));
    const timeouts = { firstMs, maxMs: MAX_TIMEOUT_FACTOR * connectTimeoutMs };
    const connection = new Connection({
      address,
      open,
      environment,
      connectTimeoutMs,
      responseTimeoutMs: backoffMs(timeouts, rounds),
      silenceMs,
      events: this.#connectionEvents,
    });
    this.#all.add(connection);
    return connection;
  }

  readonly #connectionEvents: ConnectionEvents = {
    opened: (connection) => {
      if (this.#options.pin?.follow(connection.clusterId) === true) this.#moveTo(connection);
      // `#moveTo` ends all sessions, and one of their abort listeners may have closed the client.
      if (!connection.isOpen) return;
      if (this.#isSameNode(connection)) return connection.close('it leads to the same node');
      this.#rejections.delete(connection.address);
      if (this.#isSurplus(connection)) return this.#discard(connection);
      this.#adopt(connection);
    },
    overdue: (connection, reason) => this.#overdue(connection, reason),
    closed: (connection, reason, code, fault) => this.#lost(connection, { reason, code, fault }),
    leader: (address, connection) => {
      this.level = Math.max(this.level, connection.level);
      this.#leaderNamed(address, connection);
    },
    members: (addresses, connection) => {
      const isUsed = this.#options.followLeader && this.#main === connection;
      if (isUsed) this.#options.endpoints.learn(addresses, connection.address);
    },
    deposed: (connection) => this.#options.events.deposed?.(connection),
    arrival: () => this.#options.events.arrival(),
    slow: (connection) => this.#options.events.slow(connection),
    silent: (connection) => this.#silent(connection),
  };

  /**
   * Goes on to the next address, but lets one handshake with each address continue. A busy node
   * needs about five iterations of its event loop for it, so no new attempt would be quicker.
   */
  #overdue(connection: Connection, reason: string): boolean {
    const isRepeated = [...this.#all].some(
      (one) => one !== connection && !one.isOpen && one.address === connection.address,
    );
    if (isRepeated || this.#candidate !== connection) return false;
    this.#candidateFailed(connection, { reason, code: undefined });
    return true;
  }

  /** Closes a connection without counting that against its address. */
  #discard(connection: Connection): void {
    if (this.#candidate === connection) this.#on({ type: 'failed' });
    connection.close('the leader was reached meanwhile');
  }

  #isSurplus(connection: Connection): boolean {
    const main = this.#main;
    if (this.#candidate === connection && this.#dial.phase.type === 'searching') return false;
    return main?.isToLeader === true && !main.isSilent && main.address === this.#leader;
  }

  /** Whether a search has reached the node that it wants to leave, under any address. */
  #isSameNode({ nodeId, clusterId }: Connection): boolean {
    const main = this.#main;
    const isSearching = this.#dial.phase.type === 'searching';
    return isSearching && main?.nodeId === nodeId && main.clusterId === clusterId;
  }

  /**
   * Switches to a restored cluster. Closes all connections to the former cluster before anything
   * more is sent, since some of its nodes may still run.
   */
  #moveTo(restored: Connection): void {
    this.#main = undefined;
    this.#on({ type: 'dial', candidate: restored });
    this.#leader = '';
    this.#leaderlessSince = Infinity;
    this.#lookup.close();
    this.#options.events.restored(restored.clusterId);
    const reason = 'this client has moved to the cluster that was restored or recovered: retry';
    for (const connection of this.#all) if (connection !== restored) connection.close(reason);
  }

  /**
   * Handles a node that does not respond to pings. If its connection is no longer the main one, its
   * calls move to the main one. If it is the main one, only asks another node for the leader, since
   * the silent node may be a slow leader.
   */
  #silent(connection: Connection): void {
    if (this.#main !== connection) this.#options.events.superseded(connection);
    else if (this.#options.followLeader) this.#lookup.ask(connection.address);
  }

  #adopt(connection: Connection): void {
    const before = this.#main;
    this.#main = connection;
    this.#on({ type: 'adopted', main: connection });
    this.#mainSince = this.#options.environment.now();
    connection.revive();
    this.#options.events.ready(connection);
    before?.retire();
    if (before?.isSilent === true) this.#silent(before);
  }

  #lost(connection: Connection, rejection: Rejection): void {
    this.#all.delete(connection);
    if (this.#main === connection) this.#mainLost(connection, rejection);
    else if (this.#candidate === connection) this.#candidateFailed(connection, rejection);
  }

  #mainLost(connection: Connection, rejection: Rejection): void {
    const { environment, endpoints, connectTimeoutMs } = this.#options;
    this.#main = undefined;
    this.#on({ type: 'mainLost' });
    if (environment.now() - this.#mainSince >= MIN_UPTIME_MS) {
      const wasQuick = connection.handshakeMs < connectTimeoutMs;
      this.#rounds.reset(connection.isSilent && wasQuick ? endpoints.roundAfterSilence : undefined);
    }
    this.#recordLoss(connection, rejection);
    this.#connectNext();
  }

  #candidateFailed(connection: Connection, rejection: Rejection): void {
    this.#recordLoss(connection, rejection);
    const { mayBeBalancer } = this.#options.endpoints;
    // A spare cannot check a login, and names the leader instead.
    const isDeadEnd = mayBeBalancer && this.#isAvoided(connection.leader) && !rejection.code;
    const step = stepAfterFailure(this.#dial, { hasMain: this.#main !== undefined, isDeadEnd });
    switch (step.type) {
      case 'redial':
        this.#on({ type: 'spareMet' });
        return this.#connectTo(connection.address);
      case 'continueRound':
        this.#on({ type: 'failed' });
        return this.#connectNext();
      case 'continueSearch':
        return this.#searchAt(step.left);
      case 'keepMain':
        return this.#on({ type: 'failed' });
      default:
        return unreachable(step);
    }
  }

  /** Keeps the reason for error messages, and avoids a lost leader for a while. */
  #recordLoss(connection: Connection, rejection: Rejection): void {
    const { environment, endpoints } = this.#options;
    const isLeader = connection.address === this.#leader;
    const isKnown = endpoints.all.includes(connection.address);
    if (isKnown || (isLeader && rejection.code === 'not-logged-in')) {
      this.#rejections.set(connection.address, rejection);
    }
    if (isLeader) {
      for (const address of this.#avoidUntil.keys()) {
        if (!this.#isAvoided(address)) this.#avoidUntil.delete(address);
      }
      const forMs = endpoints.mayBeBalancer ? HIDDEN_LEADER_RETRY_MS : LEADER_RETRY_MS;
      this.#avoidUntil.set(connection.address, environment.now() + forMs);
    }
  }
}
