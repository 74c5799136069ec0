/** Holds back a burst of large commands, as a socket does. At once, it would overload the node. */
import { KIB, MIB } from '../../base/index.ts';
import type { Channel, Request } from '../../protocol/index.ts';

/** A quarter of the default of `maxRequestBytesInFlight`. */
const WINDOW_BYTES = 16 * MIB;
/** Smaller commands reach the limit on the number of requests first, and are not counted. */
const LARGE_BYTES = 2 * KIB;

type Proposal = Extract<Request, { type: 'propose' }>;

/** Commands keep their order. Other requests, such as renewals, never wait. */
export class PacedChannel implements Channel {
  readonly #channel: Channel;
  /** By id. It is empty while the window has room. */
  readonly #waiting = new Map<number, Proposal>();
  readonly #sentSizes = new Map<number, number>();
  #sentBytes = 0;

  constructor(channel: Channel) {
    this.#channel = channel;
  }

  get direct(): Channel['direct'] {
    return this.#channel.direct;
  }

  send(request: Request): void {
    if (request.type === 'cancel' && this.#waiting.delete(request.id)) return;
    if (request.type !== 'propose') this.#channel.send(request);
    else if (this.#sentBytes < WINDOW_BYTES) this.#propose(request);
    else this.#waiting.set(request.id, request);
  }

  responded(id: number): void {
    const bytes = this.#sentSizes.get(id);
    if (bytes === undefined) return;
    this.#sentSizes.delete(id);
    this.#sentBytes -= bytes;
    for (const request of this.#waiting.values()) {
      if (this.#sentBytes >= WINDOW_BYTES) return;
      this.#waiting.delete(request.id);
      this.#propose(request);
    }
  }

  close(): void {
    this.#waiting.clear();
    this.#channel.close();
  }

  #propose(request: Proposal): void {
    const bytes = request.command.length;
    if (bytes >= LARGE_BYTES) {
      this.#sentSizes.set(request.id, bytes);
      this.#sentBytes += bytes;
    }
    this.#channel.send(request);
  }
}
