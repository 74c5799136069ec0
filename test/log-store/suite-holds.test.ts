import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testLogStore } from '../../src/log-store/conformance/index.ts';
import { createCollected, module, stopCollecting } from './collected-stores.ts';

test('[LOG-11] the suite keeps the open store referenced while a second open fails', async (t) => {
  t.after(stopCollecting);
  const cases = new Map<string, () => Promise<void>>();
  testLogStore({
    test: (name, run) => cases.set(name, run),
    create: createCollected,
    module,
    exportName: 'createCollected',
  });
  const run = cases.get('[LOG-11] a directory is open once, until its process is gone');
  assert.ok(run);
  await run();
});

function gaps(options: { durable: false } | { module: URL; systemCalls?: boolean }): string {
  const names: string[] = [];
  testLogStore({ test: (name) => names.push(name), create: createCollected, ...options });
  return names.filter((name) => name.startsWith('not tested')).join();
}

test('[LOG-34] the name of a case says what the options leave out', () => {
  assert.match(gaps({ durable: false }), /power cuts.*durable: false/);
  assert.match(gaps({ module, systemCalls: false }), /syncs.*systemCalls: false/);
  assert.equal(gaps({ module }), '');
});
