/** The conformance suite on stores that keep their data outside their directory. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { locateData } from '../../src/log-store/conformance/data-location.ts';
import { testLogStore } from '../../src/log-store/conformance/index.ts';
import type { CreateStore, DurableStoreOptions } from '../../src/log-store/conformance/index.ts';
import { FileLogStore, MemoryLogStore } from '../../src/log-store/index.ts';
import { createElsewhere, createVoteless, createWithNote, module } from './stores-elsewhere.ts';

const server = mkdtempSync(join(tmpdir(), 'holdfast-server-'));
process.env['TEST_STORE_SERVER'] = server;
after(() => rmSync(server, { recursive: true, force: true }));

const NEEDS_FILES = /flipped bit|power cut|system call|full disk|LOG-35|LOG-37\] the space/;

/** Runs the cases that match, and returns for each its error, its diagnostics, or `passed`. */
async function outcomes(
  create: CreateStore,
  matching: RegExp,
  options: Pick<DurableStoreOptions, 'damage' | 'long'> = {},
): Promise<string[]> {
  const cases: ((context: object) => Promise<void>)[] = [];
  testLogStore({
    test: (name, run) => matching.test(name) && cases.push(run),
    create,
    module,
    exportName: create.name,
    ...options,
  });
  const all: string[] = [];
  for (const run of cases) {
    const said: string[] = [];
    await run({ diagnostic: (text: string) => said.push(text) }).catch((error: unknown) =>
      said.push(`failed: ${String(error)}`),
    );
    all.push(said.join() || 'passed');
  }
  return all;
}

test('[LOG-60] every case that needs the files is reported as not tested', async () => {
  const found = await outcomes(createElsewhere, NEEDS_FILES);
  assert.equal(found.length, 21);
  for (const one of found) assert.match(one, /^not tested: .*(outside the directory|on a server)/);
  const left = readdirSync(server, { recursive: true, withFileTypes: true });
  assert.deepEqual(
    left.filter((one) => one.isFile()),
    [],
  );
});

test('[LOG-60] kills are still tested, and a store that loses its vote fails', async () => {
  assert.deepEqual(await outcomes(createElsewhere, /a kill in any write/), ['passed']);
  // A late kill skips states, so this needs the long scripts, some of which end with a vote.
  const [found] = await outcomes(createVoteless, /a kill in any write/, { long: true });
  assert.match(found!, /^failed: .*lost an acknowledged one/);
});

test('[LOG-60] with the option damage, damaged records are tested', async () => {
  const [found] = await outcomes(createElsewhere, /bit in the metadata/, { damage: () => {} });
  assert.match(found!, /^failed: .*corrupt-data, but the call succeeded/);
});

test('[LOG-60] only data that outlive the store outside its directory are elsewhere', async () => {
  assert.equal(await locateData(createWithNote), 'elsewhere');
  assert.equal(await locateData((path) => new FileLogStore({ path })), 'directory');
  assert.equal(await locateData(() => new MemoryLogStore()), 'directory');
});
