/** The memory that writes take while they wait in the log. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import {
  Holdfast,
  MemoryLogStore,
  type HoldfastError,
  type HoldfastNode,
  type WriteBatch,
} from '../../src/index.ts';
import { connect } from '../../src/client/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';

/** Keeps writes waiting until they are released. */
class GatedStore extends MemoryLogStore {
  #gate: Promise<void> = Promise.resolve();
  release: () => void = () => undefined;

  hold(): void {
    this.#gate = new Promise((resolve) => {
      this.release = resolve;
    });
  }

  override async write(batch: WriteBatch): Promise<void> {
    await this.#gate;
    await super.write(batch);
  }
}

const PATIENCE = { timeout: '60s' };

async function startGated(
  maxStateBytes: number,
): Promise<{ node: HoldfastNode; store: GatedStore }> {
  const store = new GatedStore();
  const settings = { ...SETTINGS, maxStateBytes };
  // A renewal of the session would wait in the log, too, and count as a pending command.
  const registry = { sessionTtl: '10m' };
  const node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store, settings, registry });
  await node.registry.put('first', '');
  return { node, store };
}

test('[SRV-64] a client and its node hold a long write once each while it waits', async (t) => {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  // More would not fit into the log of a leader whose disk stands still.
  const [count, bytes] = [10, 100_000];
  const { node, store } = await startGated(1e9);
  t.after(() => {
    store.release();
    return node.stop();
  });
  await using client = await connect({ endpoints: [node.address] });
  await client.registry.put('second', '');
  const heldBytes = async (): Promise<number> => {
    // Buffers are freed some time after the collection.
    collectGarbage();
    await sleep(20);
    collectGarbage();
    return process.memoryUsage().arrayBuffers;
  };
  const before = await heldBytes();
  store.hold();
  const writes = Array.from({ length: count }, (_, i) =>
    client.registry.put(`k/${i}`, Buffer.alloc(bytes, i), PATIENCE),
  );
  await until('all writes wait in the log', () => node.status().pendingCommands >= count);
  const copies = ((await heldBytes()) - before) / (count * bytes);
  store.release();
  const records = await Promise.all(writes);
  assert.deepEqual(records[7]!.value, new Uint8Array(bytes).fill(7));
  assert.ok(copies > 1.5 && copies < 2.5, `${copies} copies`);
});

function describe({ code, message }: HoldfastError): string {
  return `${code}: ${message}`;
}

test('[SRV-60] writes that wait in the log count with all the memory that they take', async () => {
  const limit = 2_000_000;
  const { node, store } = await startGated(limit);
  store.hold();
  const value = 'x'.repeat(5_000);
  // More would come back to the client, and wait there for the disk.
  const count = 204;
  const writes: Promise<string>[] = [];
  const rejected = new Set<number>();
  for (let i = 0; i < count; i++) {
    const put = node.registry.put(`k/${i}`, value, PATIENCE);
    put.catch(() => rejected.add(i));
    writes.push(put.then(() => 'kept', describe));
    // Each comes in a turn of its own, when the log has those before it. After the first rejection
    // the rest come at once, since slow rejections would shrink the client's window.
    if (rejected.size === 0) await sleep(0);
  }
  // A write counts as pending as soon as the node has it, even if it will be rejected.
  await until('the last write is rejected', () => rejected.has(count - 1));
  const waiting = node.status().pendingCommands;
  store.release();
  const results = await Promise.all(writes);
  await node.stop();
  assert.ok(waiting > 100 && 2 * waiting * value.length < limit, `${waiting} wait`);
  const rejections = results.filter((result) => result !== 'kept');
  assert.equal(rejections.length, count - waiting);
  for (const rejection of rejections) {
    assert.match(rejection, /^state-full: .* and writes that are not applied yet take 1\.9 MiB; /);
  }
});
