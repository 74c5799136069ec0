/** Streams this node's snapshot to followers, from the offset that each has acknowledged. */
import { messageOf } from '../../base/index.ts';
import type { LogStore, SnapshotReader } from '../../log-store/index.ts';
import type { NodeId, Raft, SnapshotMeta, SnapshotReadRequest } from '../../raft/index.ts';
import type { SnapshotChunkRequest } from '../../raft/index.ts';
import type { Transport } from '../../transport/index.ts';
import { responseTimeoutMs, settle, type Runtime } from '../runtime/runtime.ts';
import { ChunkWindow } from './chunk-window.ts';

/**
 * The transfer to one follower. Its reader stays open, so that a newer snapshot does not interrupt
 * it.
 */
interface Transfer {
  reader: SnapshotReader | undefined;
  /** The newest request. The chunks in flight begin at its offset. */
  request: SnapshotReadRequest;
  window: ChunkWindow;
  /**
   * `streaming`: chunks fill the window. `probing`: a response is overdue, so the first byte in
   * flight is to be repeated. A follower that lacks it requests the second, which restarts the
   * stream there. `halted`: nothing is sent until the next request.
   */
  phase: 'streaming' | 'probing' | 'halted';
  /** Whether a chunk is being read from the store. */
  reading: boolean;
  usedAt: number;
}

type Chunk = Pick<SnapshotChunkRequest, 'offset' | 'data' | 'last'>;

/** A transfer without requests is closed after this many election timeouts. */
const IDLE_TIMEOUTS = 20;

export class SnapshotSender {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #store: LogStore;
  readonly #transport: Transport;
  readonly #transfers = new Map<NodeId, Transfer>();

  constructor(runtime: Runtime, raft: Raft, store: LogStore, transport: Transport) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#store = store;
    this.#transport = transport;
  }

  wanted(request: SnapshotReadRequest): void {
    const { to, term, snapshot, offset } = request;
    const usedAt = this.#runtime.environment.now();
    const start = { window: new ChunkWindow(this.#runtime.settings), phase: 'streaming' } as const;
    const fresh = { ...start, request, usedAt, reader: undefined, reading: false };
    const transfer: Transfer = this.#transfers.get(to) ?? fresh;
    const { request: before, window } = transfer;
    const continues = before.term === term && isSame(before.snapshot, snapshot);
    if (continues && window.acknowledge(offset, usedAt)) transfer.phase = 'streaming';
    else if (continues && before.offset === offset) {
      transfer.phase = window.end === undefined ? 'streaming' : 'probing';
    } else Object.assign(transfer, start);
    this.#transfers.set(to, Object.assign(transfer, { request, usedAt }));
    if (!isOwed(transfer)) this.#raft.snapshotChunkSent(request, 'sent');
    this.#advance(transfer);
  }

  /** Resumes transfers that waited for the transport (backpressure), and closes idle ones. */
  tick(): void {
    if (this.#transfers.size === 0) return;
    const { environment } = this.#runtime;
    const idleSince = environment.now() - IDLE_TIMEOUTS * responseTimeoutMs(this.#runtime);
    for (const transfer of this.#transfers.values()) {
      this.#advance(transfer);
      if (!isOwed(transfer) && transfer.usedAt < idleSince) this.#close(transfer);
    }
  }

  stop(): void {
    for (const transfer of this.#transfers.values()) this.#close(transfer);
  }

  /** Whether a chunk is due. Halts a transfer that belongs to an earlier leadership. */
  #isDue(transfer: Transfer): boolean {
    const { term, role } = this.#raft;
    if (transfer.request.term !== term || role !== 'leader') transfer.phase = 'halted';
    return transfer.phase === 'streaming' ? !transfer.window.isFull : transfer.phase === 'probing';
  }

  #advance(transfer: Transfer): void {
    const { request, window, phase, reading } = transfer;
    if (reading || !this.#isDue(transfer) || !this.#transport.snapshotReady(request.to)) return;
    transfer.reading = true;
    const onChunk = (chunk: Chunk): void => {
      transfer.reading = false;
      // A request that arrived during the read may have made the chunk obsolete.
      const isCurrent = transfer.window === window && transfer.phase === phase;
      if (isCurrent && this.#isDue(transfer)) this.#send(transfer, chunk);
      this.#advance(transfer);
    };
    settle(this.#runtime, this.#read(transfer), onChunk, (e) => this.#unreadable(transfer, e));
  }

  async #read(transfer: Transfer): Promise<Chunk> {
    const { request, window, phase } = transfer;
    const offset = phase === 'probing' ? request.offset : (window.end ?? request.offset);
    const reader = await this.#readerFor(transfer, request.snapshot);
    const maxBytes = phase === 'probing' ? 1 : window.lengthAt(offset, reader.size);
    const data = await reader.read(offset, maxBytes);
    return { offset, data, last: offset + data.length >= reader.size };
  }

  async #readerFor(transfer: Transfer, wanted: SnapshotMeta): Promise<SnapshotReader> {
    if (transfer.reader !== undefined && isSame(transfer.reader.meta, wanted)) {
      return transfer.reader;
    }
    await transfer.reader?.close();
    transfer.reader = await this.#store.openSnapshot();
    const found = transfer.reader?.meta;
    if (transfer.reader === undefined || found === undefined || !isSame(found, wanted)) {
      throw new Error(`snapshot ${wanted.index} is no longer the current one`);
    }
    return transfer.reader;
  }

  #send(transfer: Transfer, chunk: Chunk): void {
    const { id: from, instruments, environment } = this.#runtime;
    const { request, window, phase } = transfer;
    instruments.sent.add('snapshotChunkRequest');
    this.#transport.send({ type: 'snapshotChunkRequest', from, ...request, ...chunk });
    this.#raft.snapshotChunkSent(request, 'sent');
    transfer.phase = 'streaming';
    if (phase === 'probing') return;
    window.sent(chunk.last ? Infinity : chunk.offset + chunk.data.length, environment.now());
    if (chunk.offset === 0 || chunk.last) this.#report(request, chunk.last);
  }

  #report({ to, snapshot }: SnapshotReadRequest, isWhole: boolean): void {
    const { environment } = this.#runtime;
    if (environment.logsDebug !== true) return;
    const what = `the snapshot at ${snapshot.index} to ${to}`;
    environment.log('debug', isWhole ? `has sent ${what}` : `sends ${what}`);
  }

  #unreadable(transfer: Transfer, error: unknown): void {
    transfer.reading = false;
    const text =
      `snapshot chunk for ${transfer.request.to} cannot be read: ${messageOf(error)}` +
      ". The transfer is retried; if this repeats, check this node's disk";
    this.#runtime.environment.log('warn', text);
    // Drop the reader: it is invalid if the store was reopened.
    this.#closeReader(transfer);
    transfer.phase = 'halted';
    this.#raft.snapshotChunkSent(transfer.request, 'failed');
  }

  #close(transfer: Transfer): void {
    transfer.phase = 'halted';
    this.#transfers.delete(transfer.request.to);
    this.#closeReader(transfer);
  }

  #closeReader(transfer: Transfer): void {
    const { reader } = transfer;
    transfer.reader = undefined;
    // Ignore a failure to close: the reader is no longer needed.
    reader?.close().catch(() => {});
  }
}

/** Whether the newest request still waits for its chunk to be sent. */
function isOwed({ phase, window }: Transfer): boolean {
  return phase === 'streaming' ? window.end === undefined : phase === 'probing';
}

function isSame(a: SnapshotMeta, b: SnapshotMeta): boolean {
  return a.index === b.index && a.term === b.term;
}
