/** A program that blocks the event loop which it shares with its node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, Holdfast, MemoryLogStore, statusOf } from '../../src/index.ts';
import type { HoldfastClient, LogStore } from '../../src/index.ts';

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

const alone = { id: 'a', listen: '127.0.0.1:0' };
const BLOCKED = /event loop of this process was blocked for \d+ ms.*longer ttl/;

test('[REPLICA-30] signals show an expired session before any timer has fired', async () => {
  await using node = await Holdfast.start({ ...alone, store: new MemoryLogStore(), log() {} });
  // A check covers all sessions of its client, so each signal gets a client of its own.
  const clients: HoldfastClient[] = [];
  await using _ = {
    [Symbol.asyncDispose]: async () => void (await Promise.all(clients.map((one) => one.close()))),
  };
  const registry = async () => {
    clients.unshift(await connect({ endpoints: [node.address] }));
    return clients[0]!.registry;
  };
  const ttl = '1s';
  const lasting = await node.registry.acquire('lasting', { ttl: '1m' });
  const lock = await (await registry()).acquire('lock', { ttl });
  const other = await (await registry()).acquire('other', { ttl });
  const leadership = await (await registry()).election('election').campaign('a', { ttl });
  const session = await (await registry()).openSession({ ttl });
  const ofMap = await registry();
  const map = await ofMap.map('map', { session: await ofMap.openSession({ ttl }) });
  const body = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
    block(1_050);
    assert.equal(signal.aborted, true);
    assert.equal(session.signal.aborted, true);
    assert.match(lock.signal.reason.message, BLOCKED);
    assert.throws(() => other.signal.throwIfAborted(), { code: 'session-expired' });
    assert.equal(leadership.signal.aborted, true);
    assert.equal(map.signal.aborted, true);
    assert.equal(lasting.signal.aborted, false);
    throw new Error('the body has ended');
  };
  const options = { session: await node.registry.openSession({ ttl }) };
  await assert.rejects(node.registry.withLock('body', options, body), (error: Error) => {
    assert.match(error.message, BLOCKED);
    assert.equal((error.cause as Error).message, 'the body has ended');
    return true;
  });
});

test('[LOCK-189] withLock rejects after a break just before its function blocked', async () => {
  await using node = await Holdfast.start({ ...alone, store: new MemoryLogStore(), log() {} });
  const call = node.registry.withLock('k', {}, async ({ token }) => {
    await node.registry.breakLock('k', token, 'test');
    block(250);
  });
  await assert.rejects(call, { code: 'not-held' });
});

test('[REPLICA-31] log and status name a blocked event loop, and not the disk', async () => {
  const store: LogStore = new MemoryLogStore();
  const write = store.write.bind(store);
  let blockMs = 0;
  store.write = async (batch) => {
    await write(batch);
    await new Promise(setImmediate);
    block(blockMs);
    blockMs = 0;
  };
  const lines: string[] = [];
  await using node = await Holdfast.start({
    ...alone,
    store,
    settings: { slowWriteMs: 500 },
    log: (level, line) => level === 'warn' && lines.push(line),
  });
  await node.registry.put('key', 'before');
  blockMs = 700;
  await node.registry.put('key', 'blocked');
  const named = /^the event loop was blocked for \d+ ms.*`thread`/;
  assert.ok(lines.some((line) => named.test(line)));
  assert.deepEqual(
    lines.filter((line) => /disk|durable write/.test(line)),
    [],
  );
  const [{ status } = {}] = await statusOf({ endpoints: [node.address] });
  assert.match(status?.blockedLoop ?? '', named);
  assert.equal(status?.unhealthy, '');
});
