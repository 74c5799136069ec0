/** A store that has run with a secret or TLS is not served without. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { copyLogStore, FileLogStore, Holdfast, MemoryLogStore } from '../../src/index.ts';
import type { LogStore, RegistryNodeOptions, ServiceOptions } from '../../src/index.ts';
import { protectionIn, recordMarks, staleIndexIn } from '../../src/node/runtime/protection.ts';
import type { LogIndex, NodeId, Term } from '../../src/raft/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';
import { withInit } from './support/init.ts';

const secret = 'a secret that has at least 32 characters';
const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const encrypted = { cert: pem('a'), key: pem('a') };
const verified = { ...encrypted, ca: pem('ca') };
const log = (): void => undefined;
const unasked = (): never => assert.fail('it has looked for the others');

const LACKS_SECRET = {
  code: 'configuration-mismatch',
  message: /has run with a secret.*HOLDFAST_SECRET.*HOLDFAST_INSECURE=true/,
};

function folder(t: TestContext): string {
  const path = mkdtempSync(join(tmpdir(), 'holdfast-protection-'));
  t.after(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

/** Starts a node, and resolves to the number of starts that its store has had. */
async function count(store: LogStore, more: Partial<RegistryNodeOptions> = {}): Promise<number> {
  const own = { id: 'a', listen: '127.0.0.1:0', store, settings: SETTINGS, log };
  await using node = await Holdfast.start({ ...own, ...more });
  return await node.registry.increment('starts');
}

async function contentOf(store: LogStore): Promise<unknown> {
  await store.open({ newStoreId: 'unused' });
  const content = await store.dump();
  await store.close();
  return content;
}

test('[SECRET-1520] a start without the secret is rejected, and changes nothing', async (t) => {
  const store = new FileLogStore({ path: folder(t) });
  await count(store);
  await count(store, { secret });
  const before = await contentOf(store);
  await assert.rejects(count(store), LACKS_SECRET);
  assert.deepEqual(await contentOf(store), before);
  assert.equal(await count(store, { secret }), 3);
});

test('[SECRET-1520] one insecure start removes the protection', async () => {
  const store = new MemoryLogStore();
  await count(store, { secret });
  await count(store, { insecure: true });
  assert.equal(await count(store), 3);
});

test('[SECRET-1520] a CA may replace a secret, and TLS without a CA replaces neither', async () => {
  const store = new MemoryLogStore();
  await count(store, { tls: encrypted });
  await assert.rejects(count(store), /has run with TLS, which .*--tls-cert/);
  await count(store, { secret });
  await assert.rejects(count(store, { tls: encrypted }), LACKS_SECRET);
  await count(store, { tls: verified });
  await assert.rejects(count(store, { tls: encrypted }), /has run with TLS and a CA.*--tls-ca/);
  assert.equal(await count(store, { secret }), 4);
});

test('[SECRET-1520] a copy of a store has its protection', async (t) => {
  const [from, to] = [new MemoryLogStore(), new FileLogStore({ path: folder(t) })];
  await count(from, { secret });
  await copyLogStore(from, to);
  await assert.rejects(count(to), LACKS_SECRET);
});

test('[SECRET-1520] every member records it, whether or not it has voted', async () => {
  const stores = new Map(['a', 'b', 'c'].map((id) => [id, new MemoryLogStore()]));
  {
    await using cluster = await startCluster((id) => ({ store: stores.get(id)!, secret, log }));
    for (const { registry } of cluster.nodes) await registry.put('k', 'v');
  }
  for (const [id, store] of stores) await assert.rejects(count(store, { id }), LACKS_SECRET);
});

test('[SECRET-1520] the record leaves the vote as it was', async () => {
  for (const votedFor of ['b' as NodeId, undefined]) {
    const store = new MemoryLogStore();
    const metadata = { term: 3 as Term, votedFor };
    await store.open({ newStoreId: 'a' });
    await store.storeMetadata(metadata);
    for (const kind of ['secret', 'ca', undefined] as const) {
      for (const staleIndex of [0, 7, undefined] as (LogIndex | undefined)[]) {
        await store.close();
        const marks = { kind, staleIndex };
        const recovered = await recordMarks(store, await store.open({ newStoreId: 'a' }), marks);
        assert.deepEqual(recovered.metadata, metadata);
        const stored = store.getMetadata();
        assert.deepEqual({ kind: protectionIn(stored), staleIndex: staleIndexIn(stored) }, marks);
      }
    }
  }
});

test('[SECRET-1520] a replica is rejected before it looks for the others', async () => {
  const discover = await freeAddresses(1);
  const options = { discover, store: new MemoryLogStore(), voters: 1, handOver: 0, log };
  const replica = await withInit(Holdfast.start({ ...options, secret }), discover, { secret });
  await replica.registry.put('k', 'v');
  await replica.stop();
  const signal = AbortSignal.timeout(20_000);
  await assert.rejects(Holdfast.start({ ...options, discover: unasked, signal }), LACKS_SECRET);
});

test('[SECRET-1520] a service keeps its secret, but not the key of its folder', async (t) => {
  const data = folder(t);
  const countIn = async (more: ServiceOptions = {}): Promise<number> => {
    const options = { discover: 'local', data, shutdown: false, log, ...more };
    await using service = Holdfast.service('kept-protection', options);
    await service.start();
    return await service.registry.increment('starts');
  };
  await countIn();
  await countIn({ secret });
  await assert.rejects(countIn(), LACKS_SECRET);
  await countIn({ insecure: true });
  assert.equal(await countIn(), 4);
});
