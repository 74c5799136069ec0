import type { TrackedConnection } from '../../connections/index.ts';
import { setImmediate } from '../../system/index.ts';
import type { ServiceLimits } from '../limits.ts';
import type { RequestHandler } from '../requests/request-handler.ts';

/** So many times `pauseOutputBytes` may wait for a client, which reads some watches later. */
const EVENT_PAUSES = 4;

type Limits = Pick<ServiceLimits, 'pauseOutputBytes' | 'maxOutputBytes'>;

/**
 * Back-pressure for one client of a gateway. Each of its watches may have a whole window under
 * way, and they can be many. So while much is unread, they fall back to history. Queries wait
 * only at a higher mark, since the client may need their results before it reads its watches.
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

  /** Wakes this conversation when it may go on, until the returned function is called. */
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
    const goesOn = (this.#holdsEvents && !holdsEvents) || (this.#holdsQueries && !holdsQueries);
    this.#holdsEvents = holdsEvents;
    this.#holdsQueries = holdsQueries;
    // Not within the call that has sent something.
    if (goesOn) setImmediate(() => this.#wake());
  }

  #wake(): void {
    for (const handler of this.#handlers) handler.wake();
  }
}
