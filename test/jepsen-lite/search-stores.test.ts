/** Runs of a log store alone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bytesKind, fileKind, type StoreKind } from '../../jepsen-lite/stores/kinds.ts';
import { runStores, workWithKills } from '../../jepsen-lite/stores/run.ts';
import { Random } from '../../src/log-store/conformance/random.ts';
import { Rig } from '../../src/log-store/conformance/rig.ts';
import { BackedLogStore } from '../../src/log-store/index.ts';

async function work(kind: StoreKind): Promise<void> {
  const rig = new Rig({ create: kind.create });
  await workWithKills(rig, kind, new Random(1)).finally(() => rig.dispose());
}

test('[JEPSEN-793] a store must hold after a kill what it has acknowledged', async () => {
  await work(await fileKind());
  await assert.rejects(work({ ...bytesKind(), copy: () => {} }), assert.AssertionError);
});

test('[JEPSEN-793] a run of a store reports the case that fails', async (t) => {
  assert.equal((await runStores({ seed: 4 })).violation, undefined);
  t.mock.method(BackedLogStore.prototype, 'lastIndex', () => 0);
  const { violation } = await runStores({ seed: 4 });
  assert.equal(violation?.check, 'store-contract');
  assert.match(violation.message, /^logStoreOn fails "random work with kills"/);
});
