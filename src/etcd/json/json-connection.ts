import type { Socket } from 'node:net';
import type { BacklogOwner } from '../../http2/index.ts';
import type { CallHandler, Peer } from '../grpc/index.ts';

/** With less, a connection is not counted in the backlog. */
const COUNTED_BYTES = 64 * 1024;
/** Requests that wait behind another one of their connection. */
const MAX_CALLS = 1_000;

/** A connection whose client was let in, with the answers that it has not read yet. */
export class JsonConnection implements BacklogOwner {
  readonly peer: Peer;
  readonly #socket: Socket;
  readonly #calls = new Set<CallHandler>();
  #isCounted = false;
  waitingBytes = 0;

  constructor(peer: Peer, socket: Socket) {
    this.peer = peer;
    this.#socket = socket;
  }

  /** Returns what has to be called when the call has ended. */
  add(call: CallHandler): () => void {
    this.#calls.add(call);
    if (this.#calls.size > MAX_CALLS) this.abandon();
    return () => this.#end(call);
  }

  #end(call: CallHandler): void {
    if (this.#calls.delete(call)) call.closed();
  }

  /** Has to be called once the connection is gone. */
  closed(): void {
    // Responses that wait behind another one never emit `close`.
    for (const call of this.#calls) this.#end(call);
    this.peer.backlog?.remove(this);
    this.peer.closed();
  }

  abandon(): void {
    this.#socket.destroy();
  }

  /** An answer of this length was written. Returns what has to be called once it has left. */
  wrote(bytes: number): () => void {
    this.#count(bytes);
    return () => this.#count(-bytes);
  }

  #count(change: number): void {
    this.waitingBytes += change;
    if (this.#socket.destroyed) return;
    const isMuch = this.waitingBytes >= COUNTED_BYTES;
    if (isMuch) this.peer.backlog?.update(this);
    else if (this.#isCounted) this.peer.backlog?.remove(this);
    this.#isCounted = isMuch;
  }
}
