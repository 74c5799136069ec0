/** Receives a snapshot in chunks and writes them to the store as they come. */
import { messageOf } from '../../base/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import type { Raft, SnapshotChunkRequest, SnapshotMeta } from '../../raft/index.ts';
import { settle, type Runtime } from '../runtime/runtime.ts';

interface FedChunk {
  readonly data: Uint8Array;
  readonly taken: () => void;
}

/**
 * Chunks pushed on one side, pulled as an async iterable by one consumer on the other. Holds only
 * the chunks that the consumer has not taken yet.
 */
class ChunkFeed implements AsyncIterable<Uint8Array> {
  #chunks: FedChunk[] = [];
  #ended = false;
  #error: Error | undefined;
  #wake: (() => void) | undefined;

  /** Calls `taken` once the consumer asks for the next chunk. */
  push(data: Uint8Array, taken: () => void): void {
    this.#chunks.push({ data, taken });
    this.#wake?.();
  }

  end(data: Uint8Array): void {
    this.#ended = true;
    this.push(data, () => {});
  }

  /** Makes the consumer's next pull reject with `error`. */
  fail(error: Error): void {
    this.#error = error;
    this.#wake?.();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    for (;;) {
      if (this.#error !== undefined) throw this.#error;
      const chunk = this.#chunks.shift();
      if (chunk !== undefined) {
        if (chunk.data.length > 0) yield chunk.data;
        chunk.taken();
      } else if (this.#ended) {
        return;
      } else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        this.#wake = undefined;
      }
    }
  }
}

interface Staging {
  readonly meta: SnapshotMeta;
  readonly feed: ChunkFeed;
  nextOffset: number;
  /** The bytes that the store has taken. Only they are acknowledged, which bounds the feed. */
  storedBytes: number;
  /** The last chunk has arrived, and the store is making the snapshot durable. */
  finishing: boolean;
  /** The newest chunk, while its response waits for the store. */
  pending: SnapshotChunkRequest | undefined;
}

/**
 * Snapshots of the same log index have the same bytes on every replica. So a transfer resumes at
 * its offset even if the leader changes, as long as the next leader sends the same snapshot. It
 * starts over with another snapshot, or if the store rejects this one.
 */
export class SnapshotReceiver {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #store: LogStore;
  #staging: Staging | undefined;
  #respondedAt = -Infinity;

  constructor(runtime: Runtime, raft: Raft, store: LogStore) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#store = store;
  }

  received(chunk: SnapshotChunkRequest): void {
    let staging = this.#staging;
    if (staging?.finishing === true) {
      // The store is already finishing a snapshot. The sender of a different one must start over.
      if (!isSame(staging.meta, chunk.snapshot)) this.#correct(chunk, 0);
      else if (chunk.last) staging.pending = chunk;
      else this.#correct(chunk, staging.storedBytes);
      return;
    }
    if (staging !== undefined && !isSame(staging.meta, chunk.snapshot)) {
      this.#abandon('another snapshot is being sent');
      staging = undefined;
    }
    if (staging === undefined && chunk.offset === 0) staging = this.#begin(chunk.snapshot);
    if (staging === undefined || chunk.offset !== staging.nextOffset) {
      this.#correct(chunk, staging?.storedBytes ?? 0);
      return;
    }
    this.#take(staging, chunk);
  }

  /**
   * Responds to an unexpected chunk with the offset at which the sender should continue. Each
   * response makes the sender send another chunk, so responding to every duplicate would keep
   * duplicates coming forever. Within `#pauseMs` of a response, an unexpected chunk is therefore
   * ignored. A snapshot's last chunk gets a delayed response instead, since the Raft core waits for
   * it.
   */
  #correct(chunk: SnapshotChunkRequest, nextOffset: number): void {
    const { environment } = this.#runtime;
    if (environment.now() - this.#respondedAt >= this.#pauseMs) {
      this.#respond(chunk, nextOffset, false);
    } else if (chunk.last) {
      this.#respondLater(chunk, nextOffset);
    }
  }

  #respondLater(chunk: SnapshotChunkRequest, nextOffset: number): void {
    const { environment } = this.#runtime;
    environment.setTimer(this.#pauseMs, () => {
      this.#runtime.post(() => this.#respond(chunk, nextOffset, false));
    });
  }

  get #pauseMs(): number {
    return this.#runtime.settings.electionTimeoutMs / 2;
  }

  stop(): void {
    this.#abandon('the node is stopping');
  }

  #begin(meta: SnapshotMeta): Staging {
    const feed = new ChunkFeed();
    const staging: Staging = {
      meta,
      feed,
      nextOffset: 0,
      storedBytes: 0,
      finishing: false,
      pending: undefined,
    };
    this.#staging = staging;
    settle(
      this.#runtime,
      this.#store.saveSnapshot(meta, feed),
      () => this.#saved(staging),
      (error) => this.#rejected(staging, error),
    );
    return staging;
  }

  #take(staging: Staging, chunk: SnapshotChunkRequest): void {
    staging.nextOffset += chunk.data.length;
    staging.pending = chunk;
    if (chunk.last) {
      staging.finishing = true;
      staging.feed.end(chunk.data);
      return;
    }
    staging.feed.push(chunk.data, () => {
      this.#runtime.post(() => {
        if (this.#staging !== staging) return;
        if (staging.pending === chunk) staging.pending = undefined;
        staging.storedBytes += chunk.data.length;
        this.#respond(chunk, staging.storedBytes, false);
      });
    });
  }

  #saved(staging: Staging): void {
    if (this.#staging !== staging) return;
    this.#staging = undefined;
    if (staging.pending !== undefined) this.#respond(staging.pending, staging.nextOffset, true);
    const { snapshotIndex, appliedIndex } = this.#raft.status();
    const { meta } = staging;
    const { environment } = this.#runtime;
    if (environment.logsDebug === true) {
      environment.log('debug', `has received the snapshot at ${meta.index}`);
    }
    // This node has applied past the snapshot meanwhile, so it records the snapshot as if it had
    // saved it itself, and does not restore from it.
    if (snapshotIndex < meta.index && meta.index <= appliedIndex) this.#raft.snapshotSaved(meta);
  }

  #rejected(staging: Staging, error: unknown): void {
    if (this.#staging !== staging) return;
    this.#staging = undefined;
    const text = `the snapshot at ${staging.meta.index} was not installed: ${messageOf(error)}`;
    const remedy = "The leader sends it again; if the error persists, check this node's disk";
    this.#runtime.environment.log('warn', `${text}. ${remedy}`);
    // A store that fails once may fail again, so the retry is delayed.
    if (staging.pending !== undefined) this.#respondLater(staging.pending, 0);
  }

  #abandon(reason: string): void {
    this.#staging?.feed.fail(new Error(reason));
    this.#staging = undefined;
  }

  #respond(chunk: SnapshotChunkRequest, nextOffset: number, complete: boolean): void {
    this.#respondedAt = this.#runtime.environment.now();
    this.#raft.snapshotChunkStaged(chunk, { nextOffset, complete });
  }
}

function isSame(a: SnapshotMeta, b: SnapshotMeta): boolean {
  return a.index === b.index && a.term === b.term;
}
