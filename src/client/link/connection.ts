import { IdTable, setSilenceTimer } from '../../base/index.ts';
import { finishes, type Channel, type Request, type Response } from '../../protocol/index.ts';
import { recentStallMs, type ClientEnvironment } from '../time/environment.ts';
import type { OpenEndpoint, RejectionCode } from './link.ts';
import { IdleTimer } from './idle-timer.ts';
import type { DialFault } from './dial-faults.ts';

/** A request in flight, which receives the responses that carry its id. */
export interface Exchange {
  /**
   * Returns the request to send under `id`. Its response may arrive before `Connection.send`
   * returns.
   */
  request(connection: Connection, id: number): Request;
  /** Called with the response. Only watches and backups get more than one. */
  response(response: Response): void;
  /** The connection was lost. The request may or may not have been applied. */
  lost(reason: string): void;
}

export interface ConnectionEvents {
  opened(connection: Connection): void;
  /** Called when a handshake has timed out. It goes on for a while if this returns true. */
  overdue?(connection: Connection, reason: string): boolean;
  /** Called once, before `lost` is called on the pending exchanges. */
  closed(
    connection: Connection,
    reason: string,
    code: RejectionCode | undefined,
    fault?: DialFault,
  ): void;
  leader(address: string, connection: Connection): void;
  /** Called when a report about the leader has ended `isWorthWaiting`. */
  deposed?(connection: Connection): void;
  /** Called when the node reports the addresses of the cluster's voters. */
  members?(addresses: readonly string[], connection: Connection): void;
  arrival(): void;
  /**
   * Called when bytes have arrived for `silenceMs` without completing a response. That means that a
   * large value is being transferred, in either direction.
   */
  slow?(connection: Connection): void;
  /** Called repeatedly while the node does not respond to a ping, as when its process is frozen. */
  silent?(connection: Connection): void;
}

const HANDSHAKE_FACTOR = 3;
/** TCP takes one round trip, and TLS, the hello and a login take five more. This is twice that. */
const HANDSHAKE_TRIPS = 12;
const OVERDUE_MS = 30_000;
const MAX_HANDSHAKE_MS = 8_000;

/**
 * The default `silenceMs` of network connections: a node that sends nothing for twice this long
 * while requests are pending counts as dead. See `IdleTimer`.
 */
export const SILENCE_MS = 1_000;

export interface ConnectionOptions {
  readonly address: string;
  readonly open: OpenEndpoint;
  readonly environment: ClientEnvironment;
  readonly events: ConnectionEvents;
  /** Maximum time for the lookup and the TCP connection. */
  readonly connectTimeoutMs: number;
  /**
   * Maximum total time to connect and complete the handshake. It applies instead of
   * `connectTimeoutMs` once the TCP connection is established. By default, and for a distant node,
   * it is up to three times as long.
   */
  readonly responseTimeoutMs?: number;
  /** Idle time for detecting an unresponsive node (see `IdleTimer`); 0 disables the checks. */
  readonly silenceMs: number;
}

/**
 * A connection to one node. It routes each response to its exchange, detects an unresponsive node,
 * and reports its own end exactly once.
 */
export class Connection {
  readonly address: string;
  /** The id of the node; '' until the connection is open. */
  nodeId = '';
  /** The id of the node's cluster; '' until the connection is open, and for in-process channels. */
  clusterId = '';
  /** The local address; undefined until the connection is open, and for in-process channels. */
  localAddress: string | undefined = undefined;
  /** The cluster level that the node last reported; 0 before the first report. */
  level = 0;
  /** The revision that the node last announced; 0 if it announced none. */
  revision = 0;
  /** The address of the leader that the node last reported; '' if it knows none. */
  leader = '';
  /** The number of voters that the node last reported; 0 before the first report. */
  voters = 0;
  /** The time from the TCP connection to the end of the handshake. */
  handshakeMs = 0;
  /** Names the step that is pending until the connection is open, as the end of an error. */
  slowStep = (): string => '';
  #isResolving = (): boolean => false;
  #state: 'opening' | 'open' | 'closed' = 'opening';
  readonly #options: ConnectionOptions;
  #channel: Channel | undefined = undefined;
  readonly #exchanges = new IdTable<Exchange>();
  #lastId = 0;
  #retired = false;
  #begunAtMs = 0;
  #reachedAtMs: number | undefined = undefined;
  #rejections = 0;
  #cancelConnectTimer: () => void = () => {};
  readonly #silence: IdleTimer;

  constructor(options: ConnectionOptions) {
    const { address, silenceMs, environment, events } = options;
    this.address = address;
    this.#options = options;
    this.#silence = new IdleTimer(silenceMs, environment, {
      isWaiting: () => !this.isIdle && this.isOpen,
      ping: () => this.post({ type: 'status', id: ++this.#lastId }),
      silent: () => events.silent?.(this),
      slow: () => events.slow?.(this),
      dead: () => this.#end(`no data received for ${this.#silence.deadMs} ms`, undefined),
    });
  }

  /**
   * Starts to connect. This is separate from the constructor because event handlers may run
   * synchronously, before the caller would have a reference to the connection.
   */
  connect(): void {
    const { connectTimeoutMs, open, environment } = this.#options;
    this.#begunAtMs = environment.now();
    this.#awaitOpening(connectTimeoutMs, connectTimeoutMs);
    const channel = open(this.address, {
      dialing: (slowStep, isResolving) => {
        this.slowStep = () => (this.isOpen ? '' : slowStep());
        this.#isResolving = isResolving;
      },
      reached: () => (this.#reachedAtMs = environment.now()),
      opened: (nodeId, localAddress, clusterId) => this.#opened(nodeId, localAddress, clusterId),
      arriving: () => this.#silence.noteActivity(),
      response: (response) => this.#received(response),
      closed: (reason, code, fault) => this.#end(reason, code, fault),
    });
    if (this.#isClosed()) channel.close();
    else this.#channel = channel;
    if (this.#state === 'open') this.#options.events.opened(this);
  }

  /**
   * Starts the connect timer for `leftMs`. `totalMs` is the age of the attempt when the timer
   * fires.
   */
  #awaitOpening(leftMs: number, totalMs: number): void {
    const { environment } = this.#options;
    this.#cancelConnectTimer = setSilenceTimer(environment, leftMs, () => {
      const responseTimeoutMs = this.#responseTimeoutMs;
      if (this.#reachedAtMs !== undefined && totalMs < responseTimeoutMs) {
        this.#awaitOpening(responseTimeoutMs - totalMs, responseTimeoutMs);
      } else this.#timeOut(`no response within ${totalMs} ms${this.slowStep()}`);
    });
  }

  /** The fault that the pending step shows, if any. */
  get slowFault(): DialFault | undefined {
    return this.#isResolving() ? 'slow-lookup' : undefined;
  }

  #timeOut(reason: string): void {
    const { environment, events } = this.#options;
    const end = (): void => this.#end(reason, undefined, this.slowFault);
    this.#cancelConnectTimer = environment.setTimer(OVERDUE_MS, end);
    if (this.#reachedAtMs === undefined || events.overdue?.(this, reason) !== true) end();
  }

  get #responseTimeoutMs(): number {
    const longMs = HANDSHAKE_FACTOR * this.#options.connectTimeoutMs;
    const tripMs = Math.ceil((this.#reachedAtMs ?? this.#begunAtMs) - this.#begunAtMs);
    return Math.max(
      this.#options.responseTimeoutMs ?? longMs,
      Math.min(longMs, HANDSHAKE_TRIPS * tripMs),
    );
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  get direct(): Channel['direct'] {
    return this.isOpen ? this.#channel?.direct : undefined;
  }

  /** Whether the node last reported that it is the leader itself. */
  get isToLeader(): boolean {
    return this.leader === this.address;
  }

  /**
   * Whether a retry on another node would come no sooner: this one leads, or it knows the leader
   * while a busy process makes every attempt slow.
   */
  get isWorthWaiting(): boolean {
    if (this.isToLeader || this.isMerelySlow) return true;
    return this.handshakeMs >= SILENCE_MS && this.leader !== '';
  }

  /** Whether a timeout is no fault of the node: it has a leader, and this process is busy. */
  get isMerelySlow(): boolean {
    return this.leader !== '' && recentStallMs(this.#options.environment) > 0;
  }

  /** Whether the node has not responded to a ping in time. */
  get isSilent(): boolean {
    return this.#silence.isSilent;
  }

  get isIdle(): boolean {
    return this.#exchanges.size === 0;
  }

  /** The pending exchanges, in the order in which they were sent. */
  exchanges(): Exchange[] {
    return this.#exchanges.entries().map(([, exchange]) => exchange);
  }

  /** Sends a request under a new id. The connection must be open. */
  send(exchange: Exchange): void {
    const id = ++this.#lastId;
    this.#exchanges.set(id, exchange);
    this.#silence.start();
    this.#channel?.send(exchange.request(this, id));
  }

  /** Sends a message that has no response. */
  post(request: Request): void {
    if (this.#state === 'open') this.#channel?.send(request);
  }

  /** Abandons an exchange, and sends the node a cancellation. */
  forget(id: number): void {
    if (!this.#exchanges.delete(id)) return;
    this.post({ type: 'cancel', id });
    this.#closeIfDone();
  }

  /** Closes the connection once no exchange is pending. */
  retire(): void {
    this.#retired = true;
    this.#closeIfDone();
  }

  /**
   * Counts a request that this connection's node rejected or left without a response. Returns the
   * number of such requests since the last success.
   */
  countRejection(): number {
    return ++this.#rejections;
  }

  /** Undoes `retire`: the connection stays open when it becomes idle. */
  revive(): void {
    this.#retired = false;
  }

  close(reason: string): void {
    this.#end(reason, undefined);
  }

  #isClosed(): boolean {
    return this.#state === 'closed';
  }

  #opened(nodeId: string, localAddress: string | undefined, clusterId = ''): void {
    if (this.#state !== 'opening') return;
    this.nodeId = nodeId;
    this.clusterId = clusterId;
    this.localAddress = localAddress;
    this.#state = 'open';
    if (this.#reachedAtMs !== undefined) {
      const tookMs = Math.round(this.#options.environment.now() - this.#reachedAtMs);
      this.handshakeMs = Math.min(tookMs, MAX_HANDSHAKE_MS);
      // A starved node needs as long for its responses.
      this.#silence.deadMs = Math.max(this.#silence.deadMs, 2 * this.handshakeMs);
    }
    this.#cancelConnectTimer();
    // If the channel opened synchronously, `#channel` is not set yet, and `connect` reports
    // `opened` instead.
    if (this.#channel !== undefined) this.#options.events.opened(this);
  }

  #received(response: Response): void {
    if (this.#state === 'closed') return;
    this.#options.events.arrival();
    this.#silence.noteActivity();
    if (response.type === 'leader') {
      const wasWorthWaiting = this.isWorthWaiting;
      this.leader = response.address;
      if (wasWorthWaiting && !this.isWorthWaiting) this.#options.events.deposed?.(this);
      this.voters = response.members?.length ?? this.voters;
      this.level = response.level ?? this.level;
      this.revision = response.revision ?? this.revision;
      if (response.members !== undefined) this.#options.events.members?.(response.members, this);
      this.#options.events.leader(response.address, this);
      return;
    }
    this.#silence.responded();
    // There is no exchange if the response arrives after its caller gave up.
    const exchange = this.#exchanges.get(response.id);
    if (exchange === undefined) return;
    if (!finishes(response)) {
      exchange.response(response);
      return;
    }
    this.#exchanges.delete(response.id);
    if (response.type === 'ok') this.#rejections = 0;
    exchange.response(response);
    this.#closeIfDone();
  }

  #closeIfDone(): void {
    if (this.#retired && this.isIdle) this.#end('no longer needed', undefined);
  }

  #end(reason: string, code: RejectionCode | undefined, fault?: DialFault): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#cancelConnectTimer();
    this.#silence.stop();
    this.#channel?.close();
    this.#options.events.arrival();
    const exchanges = this.#exchanges.entries();
    this.#exchanges.clear();
    // Report the close before calling `lost` on the exchanges, so that their retries are not sent
    // on this connection.
    this.#options.events.closed(this, reason, code, fault);
    for (const [, exchange] of exchanges) exchange.lost(reason);
  }
}
