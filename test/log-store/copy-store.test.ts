/** What `copyLogStore` rejects. That it copies everything is tested with `change-store`. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { SqliteLogStore } from '../../adapters/sqlite/index.ts';
import { copyLogStore, FileLogStore } from '../../src/log-store/index.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-copy-'));
after(() => rmSync(directory, { recursive: true, force: true }));

test('[LOG-509] a store that does not exist is not copied, and none is left behind', async () => {
  const to = join(directory, 'to');
  const absent = [
    new SqliteLogStore({ path: join(directory, 'misspelt.db') }),
    new FileLogStore({ path: join(directory, 'misspelt') }),
  ];
  for (const from of absent) {
    await assert.rejects(copyLogStore(from, new FileLogStore({ path: to })), {
      code: 'data-directory',
      message: `there is no ${from.kind} store to copy from; check its path`,
    });
  }
  assert.equal(existsSync(to), false);
  const left = readdirSync(directory, { recursive: true });
  assert.deepEqual(
    left.filter((name) => name !== 'misspelt'),
    [],
  );
});
