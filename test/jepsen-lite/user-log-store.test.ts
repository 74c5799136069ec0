/** `testLogStoreUnderFaults`: a user's log store in simulated clusters. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after } from 'node:test';
import { testLogStoreUnderFaults } from 'holdfast/jepsen-lite';
import { JournalLogStore } from '../../examples/swap-the-store/journal-log-store.ts';
import type { LogStore, WriteBatch } from '../../src/index.ts';
import { testInThirds } from '../support/thirds.ts';

const test = testInThirds();
const folder = mkdtempSync(join(tmpdir(), 'holdfast-user-'));
after(() => rmSync(folder, { recursive: true, force: true }));

type StoreOptions = Parameters<typeof testLogStoreUnderFaults>[0];
type Create = (directory: string) => LogStore;

const unexpected = (): never => assert.fail('nothing is registered');

const journal: Create = (path) => new JournalLogStore({ path });

/** Runs the registered tests, one after another, until one fails, and returns its error. */
async function firstFailure(
  create: Create,
  seeds: string,
  said: string[] = [],
): Promise<string | undefined> {
  const runs: ((context: object) => Promise<void>)[] = [];
  testLogStoreUnderFaults({
    test: (_name, run) => runs.push(run),
    create,
    seeds,
    nodes: 3,
    time: '2s',
    workload: 'register',
    shrink: 0,
    save: folder,
  });
  for (const run of runs) {
    try {
      await run({ diagnostic: (text: string) => said.push(text) });
    } catch (error) {
      return String(error);
    }
  }
  return undefined;
}

/** The journal store with a change that a test makes. */
function broken(change: (store: JournalLogStore) => void): Create {
  return (path) => {
    const store = new JournalLogStore({ path });
    change(store);
    return store;
  };
}

const forgetful = broken((store) => {
  const open = store.open.bind(store);
  store.open = async (options) => {
    const recovered = await open(options);
    const { votedFor: _, ...metadata } = recovered.metadata;
    return { ...recovered, metadata: { ...metadata, votedFor: undefined } };
  };
});

/** Keeps the data in `server`, under a name that the directory gives, like a database server. */
function on(server: string, create: Create): Create {
  return (directory) => {
    const path = join(server, basename(directory));
    mkdirSync(path, { recursive: true });
    return create(path);
  };
}

test('[KIT-6] a correct store passes', async () => {
  const said: string[] = [];
  assert.equal(await firstFailure(journal, '1..2', said), undefined);
  assert.deepEqual(said, []);
});

test('[KIT-6] a store that acknowledges before it has written is found', async () => {
  const hasty = broken((store) => {
    const write = store.write.bind(store);
    let held: WriteBatch[] = [];
    store.write = async (batch) => {
      held.push(batch);
      if (held.length < 3) return;
      const batches = held;
      held = [];
      for (const one of batches) await write(one);
    };
  });
  const failure = (await firstFailure(hasty, '4')) ?? '';
  assert.match(failure, /violation of \S+: n\d /);
});

test('[KIT-6] a store that forgets its vote when it is opened again is found', async () => {
  const failure = (await firstFailure(forgetful, '1..12')) ?? '';
  assert.match(failure, /violation of durability: n\d came back in term \d+ without its vote/);
});

test('[KIT-60] a correct store on a server passes, and leaves no data there', async () => {
  const server = join(folder, 'sound');
  const said: string[] = [];
  assert.equal(await firstFailure(on(server, journal), '1..2', said), undefined);
  assert.match(said.join(), /^not tested: a kill that gives the store no time to close/);
  const left = readdirSync(server, { recursive: true, withFileTypes: true });
  assert.deepEqual(
    left.filter((one) => one.isFile()),
    [],
  );
});

test('[KIT-60] a store on a server that forgets its vote is found', async () => {
  const failure = (await firstFailure(on(join(folder, 'forgetful'), forgetful), '1..12')) ?? '';
  assert.match(failure, /violation of durability: n\d came back in term \d+ without its vote/);
});

test('[KIT-6] invalid options are rejected before a test is registered', () => {
  const rejected: readonly (readonly [RegExp, object])[] = [
    [/test: a function that takes a name/, { create: journal, test: undefined }],
    [/workload: one of register, /, { create: journal, workload: 'yours' }],
    [/create: a function that takes a directory/, {}],
  ];
  for (const [message, wrong] of rejected) {
    const options = { test: unexpected, create: undefined, ...wrong };
    const call = (): void => testLogStoreUnderFaults(options as unknown as StoreOptions);
    assert.throws(call, { code: 'invalid-argument', message });
  }
});

test('[KIT-6] a create function that returns no store gives an error that says so', async () => {
  const failure = await firstFailure((() => ({})) as unknown as Create, '1');
  assert.match(failure ?? '', /create returned something without open, write, /);
});
