import type { TrackedConnection } from '../../connections/index.ts';
import { setImmediate } from '../../system/index.ts';
import type { ServiceLimits } from '../limits.ts';
import type { RequestHandler } from '../requests/request-handler.ts';

/**
 * Watches pause at this multiple of `pauseOutputBytes`. The margin is for a client that reads some
 * of its watches later than others.
 */
const EVENT_PAUSES = 4;

type Limits = Pick<ServiceLimits, 'pauseOutputBytes' | 'maxOutputBytes'>;

/**
 * Backpressure for one gateway client, which may have many watches, each with a full flow control
 * window in flight. While much output is unread, its watches pause, and later catch up from
 * history. Queries pause only at a higher threshold, since the client may need their results before
 * it reads its watches.
 */
export class GatewayBackpressure {
  readonly connection: TrackedConnection;
  readonly #limits: Limits;
  readonly #handlers = new Set<RequestHandler>();
  #holdsEvents = false;
  #holdsQueries = false;

  constructor(connection: TrackedConnection, limits: Limits) {
    this.connection = connection;
    this.#limits = limits;
    connection.onBacklog = () => this.#update();
  }

  get takesEvents(): boolean {
    return !this.#holdsEvents;
  }

  get takesResults(): boolean {
    return !this.#holdsQueries;
  }

  /** Wakes the handler whenever the backpressure ends. Returns a function that unregisters it. */
  add(handler: RequestHandler): () => void {
    this.#handlers.add(handler);
    return () => this.#handlers.delete(handler);
  }

  #update(): void {
    const { unreadBytes, tally } = this.connection;
    const { pauseOutputBytes, maxOutputBytes } = this.#limits;
    const fullBytes = EVENT_PAUSES * pauseOutputBytes;
    const eventBytes = unreadBytes + tally.eventBytes;
    const holdsEvents = eventBytes >= (this.#holdsEvents ? fullBytes / 2 : fullBytes);
    const holdsQueries = unreadBytes >= maxOutputBytes;
    const resumes = (this.#holdsEvents && !holdsEvents) || (this.#holdsQueries && !holdsQueries);
    this.#holdsEvents = holdsEvents;
    this.#holdsQueries = holdsQueries;
    // Wake the handlers later: `#update` may be running inside a handler's own `send`.
    if (resumes) setImmediate(() => this.#wake());
  }

  #wake(): void {
    for (const handler of this.#handlers) handler.wake();
  }
}
