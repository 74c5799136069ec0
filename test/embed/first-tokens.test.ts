/** A guarded database outlives a cluster with fixed peers, so the next one counts on above it. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { FileLogStore, Holdfast, MemoryLogStore, type LogStore } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

/** Bootstraps a cluster, and resolves to its last token and term. */
async function lifeOf(ids: readonly string[], storeOf: () => LogStore) {
  const addresses = await freeAddresses(ids.length);
  const peers = Object.fromEntries(ids.map((id, at) => [id, addresses[at]!]));
  const options = { peers, settings: SETTINGS, log: () => undefined };
  const nodes = await Promise.all(
    ids.map((id) => Holdfast.start({ ...options, id, store: storeOf() })),
  );
  try {
    const tokens = [];
    for (const { registry } of nodes)
      tokens.push(await registry.withLock('payout', {}, async ({ token }) => token));
    return { first: tokens[0]!, last: tokens.at(-1)!, term: nodes[0]!.status().term };
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
}

for (const ids of [['a'], ['a', 'b', 'c']]) {
  test(`[DURABLE-5] tokens grow after ${ids.join()} have lost all disks`, async (t) => {
    const root = mkdtempSync(join(tmpdir(), 'holdfast-tokens-'));
    t.after(() => rmSync(root, { recursive: true }));
    const newDisk = () => new FileLogStore({ path: mkdtempSync(join(root, 'disk-')) });
    const lost = await lifeOf(ids, newDisk);
    const next = await lifeOf(ids, newDisk);
    assert.ok(next.first > lost.last, `${lost.last} was followed by ${next.first}`);
    assert.ok(next.term > lost.term);
    assert.ok(next.last < 1e14, 'Lua would round it');
  });
}

test('[DURABLE-5] a cluster in memory counts from 1', async () => {
  assert.ok((await lifeOf(['a'], () => new MemoryLogStore())).first < 10);
});
