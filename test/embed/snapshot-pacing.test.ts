/** Snapshots of any size yield to the event loop between their chunks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, type SnapshotMeta, type StateMachine } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';

const CHUNKS = 6;
const CHUNK_BYTES = 256 * 1024;
const NOTHING = new Uint8Array(0);

/** Keeps the process busy. */
function work(durationMs: number): void {
  const end = performance.now() + durationMs;
  while (performance.now() < end);
}

/** Records in which turn of the event loop each chunk was requested or received. */
class Large implements StateMachine {
  readonly written: number[] = [];
  readonly read: number[] = [];
  readonly #workMs: number;
  #turn = 0;
  #counting = true;

  /** Every second chunk takes `workMs` to make, and the saver pauses only after these. */
  constructor(workMs = 0) {
    this.#workMs = workMs;
    const count = (): void => {
      this.#turn++;
      if (this.#counting) setImmediate(count);
    };
    count();
  }

  stop(): void {
    this.#counting = false;
  }

  apply(): Uint8Array {
    return NOTHING;
  }

  query(): Uint8Array {
    return NOTHING;
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    for (let i = 0; i < CHUNKS; i++) {
      this.written.push(this.#turn);
      if (i % 2 === 1) work(this.#workMs);
      yield new Uint8Array(CHUNK_BYTES).fill(i);
    }
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of chunks) if (chunk.length > 0) this.read.push(this.#turn);
  }
}

/** Requests the next chunk, and then blocks the event loop for longer than the saver pauses. */
class BlockingStore extends MemoryLogStore {
  override saveSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return super.saveSnapshot(meta, readAhead(chunks));
  }
}

async function* readAhead(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  for (let next = iterator.next(); ;) {
    const { value, done } = await next;
    if (done === true) return;
    next = iterator.next();
    work(20);
    yield value;
  }
}

function start(store: MemoryLogStore, stateMachine: Large) {
  const settings = SETTINGS;
  return Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store, settings, stateMachine });
}

function isOneATurn(turns: readonly number[]): void {
  assert.equal(turns.length, CHUNKS);
  assert.equal(new Set(turns).size, CHUNKS, `chunks in turns ${turns.join()}`);
}

test('[NODE-56] a snapshot is saved and restored one chunk a turn', async () => {
  const store = new MemoryLogStore();
  const machines = [new Large(), new Large()] as const;
  try {
    const node = await start(store, machines[0]);
    await until('the first is saved', () => node.status().snapshotIndex > 0);
    await node.stop();
    isOneATurn(machines[0].written);
    const again = await start(store, machines[1]);
    await again.stop();
    isOneATurn(machines[1].read);
  } finally {
    for (const machine of machines) machine.stop();
  }
});

test('[NODE-56] a store that blocks the event loop longer than the saver rests', async () => {
  const machine = new Large(1);
  try {
    const node = await start(new BlockingStore(), machine);
    await until('the first is saved', () => node.status().snapshotIndex > 0);
    await node.stop();
    isOneATurn(machine.written);
  } finally {
    machine.stop();
  }
});
