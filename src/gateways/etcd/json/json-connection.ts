import type { CallHandler, Peer } from '../grpc/index.ts';

/** A connection whose client was admitted, with its open calls. */
export class JsonConnection {
  readonly peer: Peer;
  readonly #calls = new Set<CallHandler>();

  constructor(peer: Peer) {
    this.peer = peer;
  }

  /** Registers an open call. Returns a function to invoke when the call has ended. */
  add(call: CallHandler): () => void {
    this.#calls.add(call);
    return () => this.#end(call);
  }

  #end(call: CallHandler): void {
    if (this.#calls.delete(call)) call.closed();
  }

  /** Ends all open calls. Must be called once the connection is gone. */
  closed(): void {
    // End the calls here, since pipelined responses that are still queued never emit `close`.
    for (const call of this.#calls) this.#end(call);
    this.peer.closed();
  }
}
