import { jitteredBackoffMs, type Backoff, type HoldfastError } from '../../base/index.ts';
import { finishes, type Request, type Response } from '../../protocol/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import type { Connection, Exchange } from './connection.ts';
import { errorFromWire, TRANSIENT_CODES } from './errors.ts';
import type { WatchAttachment, WatchSubscriber } from './link.ts';

/** The methods of a link that a `ResumableWatch` uses. */
export interface ResumableWatchHost {
  /** Attaches the watch to the main connection, unless it is already attached or not `isWanted`. */
  attach(watch: ResumableWatch): void;
  /** Called when the node has rejected the watch. The link may then choose another node. */
  rejected(connection: Connection, error: HoldfastError): void;
  closed(watch: ResumableWatch): void;
}

const RETRY_BACKOFF: Backoff = { firstMs: 20, maxMs: 1_000 };

/**
 * A watch and its current connection. It reattaches to the next connection after a disconnect, and
 * retries with backoff after a transient error.
 */
export class ResumableWatch implements Exchange, WatchAttachment {
  readonly #subscriber: WatchSubscriber;
  readonly #environment: ClientEnvironment;
  readonly #host: ResumableWatchHost;
  #connection: Connection | undefined = undefined;
  #id = 0;
  /**
   * Number of rejections and lost connections since the watch last received a message. It
   * determines the backoff.
   */
  #failures = 0;
  #cancelPause: (() => void) | undefined = undefined;

  constructor(
    subscriber: WatchSubscriber,
    environment: ClientEnvironment,
    host: ResumableWatchHost,
  ) {
    this.#subscriber = subscriber;
    this.#environment = environment;
    this.#host = host;
  }

  get isAttached(): boolean {
    return this.#connection !== undefined;
  }

  get isWanted(): boolean {
    return this.#cancelPause === undefined && this.#subscriber.wanted;
  }

  request(connection: Connection, id: number): Request {
    this.#connection = connection;
    this.#id = id;
    return this.#subscriber.request(id);
  }

  response(response: Response): void {
    const connection = this.#connection;
    if (finishes(response)) this.#connection = undefined;
    if (response.type === 'error') {
      this.#rejected(errorFromWire(response), connection);
    } else if (response.type === 'watchEnded' && response.code === 'stopped') {
      this.#subscriber.detached?.();
      this.#attachLater();
    } else {
      this.#failures = 0;
      this.#subscriber.response(response);
    }
  }

  lost(): void {
    this.#connection = undefined;
    this.#failures++;
    this.#subscriber.detached?.();
    this.#host.attach(this);
  }

  credit(bytes: number): void {
    this.#connection?.post({ type: 'watchCredit', id: this.#id, bytes });
  }

  progress(revision: number): void {
    this.#connection?.post({ type: 'watchProgress', id: this.#id, revision });
  }

  resume(): void {
    this.#host.attach(this);
  }

  renew(): void {
    this.#remove();
    this.#host.attach(this);
  }

  close(): void {
    this.#cancelPause?.();
    this.#host.closed(this);
    this.#remove();
  }

  /** Detaches the watch, unless it is attached to `connection`. */
  leave(connection: Connection): void {
    if (this.#connection !== connection) this.#remove();
  }

  end(error: HoldfastError): void {
    this.close();
    this.#subscriber.ended(error);
  }

  #rejected(error: HoldfastError, connection: Connection | undefined): void {
    const isPassing = TRANSIENT_CODES.has(error.code);
    if (isPassing) this.#subscriber.detached?.();
    if (connection !== undefined) this.#host.rejected(connection, error);
    if (!isPassing) this.end(error);
    else if (!this.isAttached) this.#attachLater();
  }

  #attachLater(): void {
    const environment = this.#environment;
    const delayMs = jitteredBackoffMs(RETRY_BACKOFF, this.#failures++, environment.random());
    this.#cancelPause = environment.setTimer(delayMs, () => {
      this.#cancelPause = undefined;
      this.#host.attach(this);
    });
  }

  #remove(): void {
    this.#connection?.forget(this.#id);
    this.#connection = undefined;
  }
}
