/** Limits of a cluster: agreed on at bootstrap, and replicated state from then on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, HoldfastError, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

interface Fixture {
  readonly peers: Readonly<Record<string, string>>;
  readonly stores: Readonly<Record<string, MemoryLogStore>>;
  readonly lines: string[];
}

async function fixture(): Promise<Fixture> {
  const ids = ['a', 'b', 'c'];
  const addresses = await freeAddresses(ids.length);
  return {
    peers: Object.fromEntries(ids.map((id, i) => [id, addresses[i] ?? ''])),
    stores: Object.fromEntries(ids.map((id) => [id, new MemoryLogStore()])),
    lines: [],
  };
}

function start({ peers, stores, lines }: Fixture, id: string, maxKeyBytes = 1024) {
  return Holdfast.start({
    id,
    listen: peers[id] ?? '',
    peers,
    store: stores[id] ?? new MemoryLogStore(),
    settings: SETTINGS,
    limits: { maxKeyBytes },
    log: (_level, line) => lines.push(line),
  });
}

test('[API-120] nodes with different limits do not start, and name the limit', async () => {
  const at = await fixture();
  const starts = [start(at, 'a'), start(at, 'b', 99)];
  for (const outcome of await Promise.allSettled(starts)) {
    assert.equal(outcome.status, 'rejected');
    if (outcome.status !== 'rejected') return;
    const error: unknown = outcome.reason;
    assert.ok(error instanceof HoldfastError);
    assert.equal(error.code, 'configuration-mismatch');
    assert.match(error.message, /limits\.maxKeyBytes=1024 on a/);
    assert.match(error.message, /limits\.maxKeyBytes=99 on b/);
    assert.doesNotMatch(error.message, /maxValueBytes/);
  }
});

test("[API-120] a member restarted with other limits uses the cluster's, and logs it", async () => {
  const at = await fixture();
  const nodes: HoldfastNode[] = await Promise.all(['a', 'b', 'c'].map((id) => start(at, id)));
  const [a, , c] = nodes;
  assert.ok(a !== undefined && c !== undefined);
  try {
    await a.registry.put('before', '1', { timeout: '10s' });
    await c.stop();
    const other = await start(at, 'c', 99);
    nodes[2] = other;
    await until('it says which limits hold', () =>
      at.lines.some((line) => /maxKeyBytes is 1024, not 99/.test(line)),
    );
    await other.transfer('c', { timeout: '10s' });
    await other.registry.put(key(200), '2', { timeout: '10s' });
    assert.equal((await other.registry.limits.get()).maxKeyBytes, 1024, 'though it leads now');
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
});

test('[LEVEL-25] one command changes the limits of a running cluster permanently', async () => {
  const at = await fixture();
  const timeout = '10s';
  await during(at, 100, async ([a, b]) => {
    await assert.rejects(a!.registry.limits.set({ maxKeyBites: 1 } as never), /maxKeyBytes/);
    await assert.rejects(a!.registry.limits.set({ minSessionTtlMs: 1e12 }), /must not be above/);
    const changed = await a!.registry.limits.set({ maxKeyBytes: 200 }, { timeout });
    assert.deepEqual([changed.maxKeyBytes, changed.maxTxnOps], [200, 1024]);
    await b!.registry.put(key(150), '', { timeout });
    assert.match(await rejection(b!.registry.put(key(201), '', { timeout })), /limit is 200 /);
  });
  // The nodes restart with an unchanged option, so the limit that was set since still applies.
  await during(at, 100, async ([a]) => {
    await a!.registry.put(key(190), '', { timeout });
  });
  await during(at, 120, async ([a]) => {
    assert.match(await rejection(a!.registry.put(key(121), '', { timeout })), /limit is 120 /);
  });
});

const IDS = ['a', 'b', 'c'];
const key = (bytes: number): string => 'k'.repeat(bytes);

/** Runs the cluster with this limit until `use` ends. */
async function during(
  at: Fixture,
  maxKeyBytes: number,
  use: (nodes: readonly HoldfastNode[]) => Promise<void>,
): Promise<void> {
  const nodes = await Promise.all(IDS.map((id) => start(at, id, maxKeyBytes)));
  try {
    await use(nodes);
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
}

async function rejection(put: Promise<unknown>): Promise<string> {
  const error: unknown = await put.then(
    () => new Error('it was taken'),
    (reason: unknown) => reason,
  );
  assert.ok(error instanceof HoldfastError, String(error));
  assert.equal(error.code, 'too-large', error.message);
  return error.message;
}

test('[API-126] after a restart of all nodes, new limits hold at once', async () => {
  const at = await fixture();
  const timeout = '10s';
  await during(at, 100, async ([a, b]) => {
    // There is no leader yet, and requests are already checked against these limits.
    assert.match(await rejection(a!.registry.put(key(101), '', { timeout })), /limit is 100 /);
    await b!.registry.put(key(90), 'old', { timeout });
  });
  await during(at, 50, async ([a, b, c]) => {
    assert.match(await rejection(b!.registry.put(key(51), '', { timeout })), /limit is 50 /);
    for (const { registry } of [a!, b!, c!]) {
      assert.equal((await registry.get(key(90), { timeout }))?.text(), 'old');
    }
    await a!.registry.put(key(40), 'new', { timeout });
    await c!.registry.delete(key(90), { timeout });
  });
  await during(at, 2000, async ([a, b, c]) => {
    await c!.registry.put(key(1900), 'longer than the default', { timeout });
    assert.equal((await a!.verify()).diverged, false);
    assert.equal(await b!.registry.count({ timeout }), 2);
  });
});
