/** What the commands load before they begin. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

const IMPORT = /^(?:import|export)\s(?:[^;'"]*\sfrom\s)?['"]([^'"]+)['"];/gm;

/** The URLs of a command's modules, and the names of the packages that they import. */
function loadedBy(command: string): readonly string[] {
  const entry = new URL(`../../jepsen-lite/cli/commands/${command}.js`, import.meta.url);
  const loaded = new Set([entry.href]);
  for (const url of loaded) {
    if (!url.startsWith('file:')) continue;
    for (const [, path = ''] of readFileSync(new URL(url), 'utf8').matchAll(IMPORT)) {
      loaded.add(path.startsWith('.') ? new URL(path, url).href : path);
    }
  }
  return [...loaded];
}

const SERVER = /\/dist\/src\/server\//;

test('[KIT-1] check loads no validation library, client or server', () => {
  const unneeded = /^zod$|\/dist\/src\/(server\/|client\/index)/;
  assert.deepEqual(
    loadedBy('check').filter((one) => unneeded.test(one)),
    [],
  );
});

test('[KIT-1] commands that run no node in their process load no server', () => {
  assert.ok(loadedBy('simulate').some((one) => SERVER.test(one)));
  for (const command of ['run', 'explore', 'mutants', 'crash-images']) {
    assert.equal(
      loadedBy(command).find((one) => SERVER.test(one)),
      undefined,
      command,
    );
  }
});
