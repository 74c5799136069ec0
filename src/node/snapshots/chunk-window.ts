/** Flow control for one snapshot transfer: see docs/internals/decisions/slow-links.md. */
import type { NodeSettings } from '../runtime/settings.ts';

/** The time that chunks may spend in queues, in election timeouts. Heartbeats may share those. */
const QUEUE_TIMEOUTS = 1 / 4;

export class ChunkWindow {
  readonly #settings: NodeSettings;
  /** The chunks in flight, oldest first. */
  readonly #chunks: { readonly end: number; readonly sentAt: number }[] = [];
  /** How many chunks may be in flight, rounded up. The first acknowledgement makes it 1. */
  #size = 0.5;
  #shortestTripMs = Infinity;

  constructor(settings: NodeSettings) {
    this.#settings = settings;
  }

  /** Where the chunks in flight end, if there are any. Infinite after a snapshot's last chunk. */
  get end(): number | undefined {
    return this.#chunks.at(-1)?.end;
  }

  get isFull(): boolean {
    return this.#chunks.length >= this.#size || this.end === Infinity;
  }

  /** The length of the next chunk. A stream begins with one byte, to measure the round trip. */
  lengthAt(offset: number, totalBytes: number): number {
    const { snapshotChunkBytes } = this.#settings;
    if (this.#size < 1 && totalBytes - offset > snapshotChunkBytes) return 1;
    return snapshotChunkBytes - (offset % snapshotChunkBytes);
  }

  sent(end: number, now: number): void {
    this.#chunks.push({ end, sentAt: now });
  }

  /** Frees the chunks before `offset`. Returns false if no chunk in flight ends there. */
  acknowledge(offset: number, now: number): boolean {
    const { electionTimeoutMs, maxInflightBytes, maxInflightMessages, snapshotChunkBytes } =
      this.#settings;
    const maxSize = Math.min(maxInflightMessages, maxInflightBytes / snapshotChunkBytes);
    const count = this.#chunks.findIndex(({ end }) => end === offset) + 1;
    for (const { sentAt } of this.#chunks.splice(0, count)) {
      this.#shortestTripMs = Math.min(this.#shortestTripMs, now - sentAt);
      const isLate = now - sentAt > this.#shortestTripMs + QUEUE_TIMEOUTS * electionTimeoutMs;
      this.#size = Math.max(1, Math.min(this.#size + (isLate ? -0.5 : 0.5), maxSize));
    }
    return count > 0;
  }
}
