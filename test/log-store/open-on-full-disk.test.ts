/** The commit that ends the opening of a medium which does not sync by itself. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { entries } from '../../src/log-store/conformance/rig.ts';
import { BackedLogStore, BlockBackend } from '../../src/log-store/index.ts';
import { ReferenceMedium } from './mutants/reference-store.ts';

const failWith = (code: string) => () => Promise.reject(Object.assign(new Error(code), { code }));

test('[LOG-35] a store opens on a full disk, but not on one that fails to sync', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-full-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const medium = new ReferenceMedium(directory);
  const store = new BackedLogStore(new BlockBackend(medium));
  await store.open({ newStoreId: 's' });
  await store.storeEntries(entries(1, 3));
  await store.close();
  medium.commit = failWith('ENOSPC');
  assert.equal((await store.open({ newStoreId: 's' })).lastIndex, 3);
  await store.close();
  medium.commit = failWith('EIO');
  await assert.rejects(store.open({ newStoreId: 's' }), { code: 'disk-failed' });
});
