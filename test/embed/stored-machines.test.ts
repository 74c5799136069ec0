/** The store of a stopped node whose cluster had state machines beside the registry. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  backupStore,
  defineStateMachine,
  FileLogStore,
  Holdfast,
  MemoryLogStore,
  restoreBackup,
} from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';
import { failure } from './support/failure.ts';

const sum = defineStateMachine({
  name: 'sum',
  state: () => ({ sum: 0 }),
  apply: (state, by: number) => (state.sum += by),
  query: (state) => state.sum,
});
const machines = { sum };

test('[SM-117] a store is backed up with the machines, and rejected without them', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-stored-machines-'));
  try {
    const [listen = ''] = await freeAddresses(1);
    const options = { id: 'a', listen, settings: SETTINGS, machines };
    const stored = (): FileLogStore => new FileLogStore({ path: join(directory, 'data') });
    {
      await using node = await Holdfast.start({ ...options, store: stored() });
      await node.machine(sum).propose(7);
      await node.saveSnapshot();
      await node.machine(sum).propose(5);
    }
    const file = join(directory, 'backup');
    const error = await failure(backupStore({ store: stored(), file }));
    assert.equal(error.code, 'wrong-version');
    assert.match(
      error.message,
      /^this cluster uses machine sum, version 1; this program does not have it: give `backup/,
    );
    await backupStore({ store: stored(), file, machines });
    const store = new MemoryLogStore();
    await restoreBackup({ file, store, id: 'a', peers: { a: listen } });
    await using node = await Holdfast.start({ ...options, store });
    assert.equal(await node.machine(sum).query(), 12);
  } finally {
    await rm(directory, { recursive: true });
  }
});
