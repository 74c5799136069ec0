import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatLineage } from '../../src/base/cluster-lineage.ts';
import { MemoryLogStore } from '../../src/log-store/index.ts';
import { beginSuccessor, NodeLogger, systemEnvironment } from '../../src/node/index.ts';
import type { NodeId, Survivor } from '../../src/node/index.ts';

const EMPTY = {
  beginHold: () => ({ revision: 0, time: 0, date: 0, holdMs: 0 }),
  async *intoSeed() {
    yield Uint8Array.of(1);
  },
} as unknown as Survivor['machine'];

test('[DURABLE-5] a survivor without data begins above a cluster ahead of the clock', async () => {
  const bootstrappedAt = (Date.now() + 3_600_000) * 1_000;
  const lineage = formatLineage({ bootstrappedAt, ancestors: ['0123456789ab'] });
  const old = { clusterName: 'shop', clusterId: `${'f'.repeat(32)}-1-${lineage}-0` };
  const store = new MemoryLogStore();
  const { storeId } = await store.open({ newStoreId: 's' });
  const spare = { id: 'a' as NodeId, member: { address: 'a:1', storeId }, machine: EMPTY };
  const environment = systemEnvironment(new NodeLogger({ log: () => undefined }));
  await beginSuccessor(
    store,
    { ...old, ...spare, membership: undefined, lastIndex: 0 },
    environment,
  );
  await store.close();

  const { snapshot } = await store.open({ newStoreId: 's' });
  await store.close();
  assert.ok(snapshot!.index > bootstrappedAt, `it begins at ${snapshot!.index}`);
});
