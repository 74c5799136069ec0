/** Stores whose journal is removed while their node is down. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { loseJournal } from '../../jepsen-lite/real/lost-journal.ts';
import { createChosenStore } from '../../jepsen-lite/real/store-module.ts';
import type { StoreKind } from '../../src/cli/store-choice.ts';
import { entries } from '../../src/log-store/conformance/rig.ts';

/** The files of a node that was restarted, and then killed after it had written. */
async function killed(kind: StoreKind, folder: string): Promise<string> {
  const [living, dead] = [join(folder, 'living'), join(folder, 'dead')];
  const first = await createChosenStore(kind, living);
  await first.open({ newStoreId: 'a' });
  await first.storeEntries(entries(1, 3));
  await first.close();
  const store = await createChosenStore(kind, living);
  await store.open({ newStoreId: 'a' });
  await store.storeEntries(entries(4, 5));
  cpSync(living, dead, { recursive: true });
  await store.close();
  return dead;
}

for (const kind of ['sqlite', 'level', 'file'] as const) {
  test(`[REAL-300] ${kind}: without its journal the store is rejected`, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-journal-'));
    t.after(() => rmSync(folder, { recursive: true, force: true }));
    const directory = await killed(kind, folder);
    const { files, unnoticed } = await loseJournal(kind, directory);
    assert.equal(files.length, 1);
    assert.equal(unnoticed, undefined);
    const store = await createChosenStore(kind, directory);
    await assert.rejects(store.open({ newStoreId: 'b' }), { code: 'corrupt-data' });
  });
}
