/** A state machine whose state outlasts its node. */
import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Holdfast, HoldfastError, MemoryLogStore } from '../../src/index.ts';
import type { SnapshotContext, SnapshotMeta } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';
import { add, ADD, Counter, countOn, PATIENT, ResumingCounter } from './support/sqlite-counter.ts';
import { startNode, StoreWithoutSnapshot } from './support/sqlite-counter.ts';

/** Counts to 100 on a node that then stops. */
async function counted(t: TestContext, stateMachine: Counter, store = new MemoryLogStore()) {
  const node = await startNode(t, { store, stateMachine });
  await add(node, 100);
  await node.stop();
  return { store, db: stateMachine.db };
}

async function threeNodes(t: TestContext, Machine: typeof Counter) {
  const [a = '', b = '', c = ''] = await freeAddresses(3);
  const peers = { a, b, c };
  const start = (id: string) => startNode(t, { id, peers, stateMachine: new Machine() });
  const nodes = await Promise.all(Object.keys(peers).map(start));
  await add(nodes[0]!, 20);
  await until('all have counted', () => nodes.every((one) => machineOf(one).count === 20));
  return { peers, nodes };
}

const machineOf = (node: { readonly stateMachine: unknown }) => node.stateMachine as Counter;

test('[OWN-30] a restart applies no command twice to a machine with four methods', async (t) => {
  const { store, db } = await counted(t, new Counter());
  assert.equal(await countOn(await startNode(t, { store, stateMachine: new Counter(db) })), 100);
});

test('[OWN-30] commands wait for the first snapshot, and say why it fails', async (t) => {
  let isBroken = true;
  class Broken extends Counter {
    override async *snapshot(): AsyncGenerator<Uint8Array> {
      if (isBroken) throw new Error('not today');
      yield this.query();
    }
  }
  const stateMachine = new Broken();
  const node = await startNode(t, { stateMachine });
  await until('it has failed', () => node.status().snapshotFailure !== undefined);
  await assert.rejects(node.propose(ADD, { timeout: 300 }), /its first snapshot: not today/);
  assert.equal(stateMachine.calls.apply, 0);
  isBroken = false;
  assert.equal(await countOn(node), 1);
});

test('[OWN-30] a store without a snapshot gets one before its log is replayed', async (t) => {
  const store = new StoreWithoutSnapshot();
  await counted(t, new Counter(), store);
  store.forgets = false;
  const { db } = new Counter();
  for (const isFirst of [true, false]) {
    const lines: string[] = [];
    const log = (_: string, line: string): void => void lines.push(line);
    const node = await startNode(t, { store, log, stateMachine: new Counter(db) });
    assert.equal(await countOn(node), 100);
    assert.equal(/has no snapshot yet/.test(lines.join()), isFirst);
    await node.stop();
  }
});

for (const Machine of [Counter, ResumingCounter]) {
  test(`[OWN-31] a wiped store beside the database of a ${Machine.name}`, async (t) => {
    const { peers, nodes } = await threeNodes(t, Machine);
    await nodes[2]!.stop();
    await nodes[0]!.waitForLeader(PATIENT);
    const stateMachine = new Machine(machineOf(nodes[2]!).db);
    const wiped = await startNode(t, { id: 'c', peers, stateMachine });
    await until('it is ready', () => wiped.status().ready === true);
    await add(wiped, 1);
    assert.equal(await countOn(wiped), 21);
    assert.equal(stateMachine.calls.restore, 1);
  });
}

test('[OWN-31] a new member waits for the first snapshot of its leader', async (t) => {
  const { promise: saving, resolve: save } = gate();
  class SlowStore extends MemoryLogStore {
    override async saveSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>) {
      if (meta.index > 0) await saving;
      await super.saveSnapshot(meta, chunks);
    }
  }
  t.after(save);
  const [a = '', b = ''] = await freeAddresses(2);
  const leader = await startNode(t, {
    listen: a,
    store: new SlowStore(),
    stateMachine: new Counter(),
  });
  const stateMachine = new Counter((await counted(t, new Counter())).db);
  const joining = startNode(t, { id: 'b', listen: b, peers: {}, stateMachine });
  await leader.addMember({ id: 'b', address: b, promote: false }, PATIENT);
  const member = await joining;
  await member.waitForLeader(PATIENT);
  await sleep(3 * SETTINGS.electionTimeoutMs);
  assert.equal(member.status().lastIndex, 0, 'it has got no entries');
  save();
  await add(leader, 1);
  assert.equal(await countOn(member), 1);
});

function gate(): { promise: Promise<void>; resolve: () => void } {
  let resolve!: () => void;
  const promise = new Promise<void>((done) => (resolve = done));
  return { promise, resolve };
}

test('[OWN-31] a restore that breaks off on a wiped node is repeated', async (t) => {
  const { peers, nodes } = await threeNodes(t, ResumingCounter);
  await nodes[2]!.stop();
  const { db } = machineOf(nodes[2]!);
  const { promise: crash, resolve: crashNow } = gate();
  class Interrupted extends ResumingCounter {
    override async restore(): Promise<void> {
      db.exec('UPDATE state SET count = -1');
      await crash;
      throw new Error('killed');
    }
  }
  const store = new MemoryLogStore();
  const wiped = await startNode(t, { id: 'c', peers, store, stateMachine: new Interrupted(db) });
  await until('it has the log', () => wiped.status().lastIndex > 21);
  crashNow();
  assert.match((await wiped.stopped)!.message, /killed/);
  const again = await startNode(t, {
    id: 'c',
    peers,
    store,
    stateMachine: new ResumingCounter(db),
  });
  assert.equal(await countOn(again), 20);
});

test('[OWN-32] a start neither restores nor applies what the database has', async (t) => {
  const { store, db } = await counted(t, new ResumingCounter());
  for (const count of [100, 101, 102]) {
    const stateMachine = new ResumingCounter(db);
    const node = await startNode(t, { store, stateMachine });
    assert.equal(await countOn(node), count);
    assert.deepEqual(stateMachine.calls, { apply: 0, restore: 0 });
    await add(node, 1);
    if (count === 101) await node.saveSnapshot();
    await node.stop();
  }
});

test('[OWN-32] that holds for a snapshot after the last command, and for none', async (t) => {
  const store = new StoreWithoutSnapshot();
  const { db } = await counted(t, new Counter(), store);
  store.forgets = false;
  for (let start = 0; start < 2; start++) {
    const stateMachine = new ResumingCounter(db);
    const node = await startNode(t, { store, stateMachine });
    assert.equal(await countOn(node), 100);
    await until(
      'a later snapshot',
      async () => (await node.saveSnapshot()) > stateMachine.appliedIndex(),
    );
    assert.deepEqual(stateMachine.calls, { apply: 0, restore: 0 });
    await node.stop();
  }
});

for (const [what, change, calls] of [
  ['has lost its last writes', 'count = count - 10, applied = applied - 10', [0, 10]],
  ['is older than the snapshot', 'count = count - 60, applied = applied - 60', [1, 50]],
  ['is empty', 'count = 0, applied = 0', [1, 50]],
  ['is beyond the log', 'count = 7, applied = applied + 5000', [1, 50]],
] as const) {
  test(`[OWN-32] a database that ${what} is made current`, async (t) => {
    const [store, first] = [new MemoryLogStore(), new ResumingCounter()];
    const node = await startNode(t, { store, stateMachine: first });
    await add(node, 50);
    await node.saveSnapshot();
    await add(node, 50);
    await node.stop();
    const stateMachine = new ResumingCounter(first.db.exec(`UPDATE state SET ${change}`));
    assert.equal(await countOn(await startNode(t, { store, stateMachine })), 100);
    assert.deepEqual([stateMachine.calls.restore, stateMachine.calls.apply], calls);
  });
}

test('[OWN-32] no snapshot is taken at an index that the database is beyond', async (t) => {
  const { store, db } = await counted(t, new ResumingCounter());
  const indexes: number[] = [];
  class Watched extends ResumingCounter {
    override snapshot(context?: SnapshotContext): AsyncGenerator<Uint8Array> {
      indexes.push(context!.index!);
      return super.snapshot();
    }
  }
  const stateMachine = new Watched(db);
  const settings = { ...SETTINGS, snapshotEveryEntries: 10 };
  const node = await startNode(t, { store, settings, stateMachine });
  await node.saveSnapshot();
  assert.ok(indexes[0]! >= stateMachine.appliedIndex(), `snapshots at ${indexes.join()}`);
});

test('[OWN-33] a new cluster does not begin on a database that has applied commands', async (t) => {
  const { db } = await counted(t, new ResumingCounter());
  const store = new MemoryLogStore();
  for (let start = 0; start < 2; start++) {
    await assert.rejects(startNode(t, { store, stateMachine: new ResumingCounter(db) }), {
      code: 'configuration-mismatch',
      message: /has applied log index \d+.*delete the database/,
    });
  }
  assert.equal(
    await countOn(await startNode(t, { store, stateMachine: new ResumingCounter() })),
    0,
  );
});

test('[OWN-32] the database of another cluster is replaced, and not continued', async (t) => {
  const other = await startNode(t, { stateMachine: new ResumingCounter() });
  await add(other, 3);
  await other.stop();
  const { db } = machineOf(other);
  db.exec('UPDATE state SET count = 3000');
  const { store } = await counted(t, new ResumingCounter());
  const node = await startNode(t, { store, stateMachine: new ResumingCounter(db) });
  assert.equal(await countOn(node), 100);
});

for (const Machine of [Counter, ResumingCounter]) {
  test(`[OWN-39] the initial members must have the same state: ${Machine.name}`, async (t) => {
    const [a = '', b = ''] = await freeAddresses(2);
    const start = (id: string, count: number) => {
      const stateMachine = new Machine();
      stateMachine.db.exec(`UPDATE state SET count = ${count}`);
      return startNode(t, { id, peers: { a, b }, stateMachine });
    };
    const expected = { code: 'configuration-mismatch', message: /begin with different snapshots/ };
    await Promise.all([start('a', 7), start('b', 0)].map((one) => assert.rejects(one, expected)));
    const nodes = await Promise.all([start('a', 7), start('b', 7)]);
    await add(nodes[0], 1);
    assert.deepEqual(await Promise.all(nodes.map(countOn)), [8, 8]);
  });
}

for (const Machine of [Counter, ResumingCounter]) {
  test(`[OWN-39] that holds until the first snapshot is saved: ${Machine.name}`, async (t) => {
    const { promise: crash, resolve: crashNow } = gate();
    let isBroken = true;
    class Unsaving extends MemoryLogStore {
      override async saveSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>) {
        if (meta.index === 0 || !isBroken) return await super.saveSnapshot(meta, chunks);
        await crash;
        throw new Error('killed');
      }
    }
    t.after(crashNow);
    const [a = '', b = '', c = ''] = await freeAddresses(3);
    const start = (id: string, count: number, store = new MemoryLogStore()) => {
      const stateMachine = new Machine();
      stateMachine.db.exec(`UPDATE state SET count = ${count}`);
      return startNode(t, { id, peers: { a, b, c }, store, stateMachine });
    };
    const store = new Unsaving();
    const first = start('c', 7, store).catch(() => undefined);
    await Promise.all([start('a', 7), start('b', 7)]);
    crashNow();
    await (await first)?.stop();
    isBroken = false;
    const expected = { code: 'configuration-mismatch', message: /Put its database back/ };
    await assert.rejects(start('c', 0, store), expected);
    assert.equal(await countOn(await start('c', 7, store)), 7);
  });
}

test('[OWN-41] the log shows the kind of a store that has no snapshot', async (t) => {
  const alone = { id: 'a', listen: '127.0.0.1:0', log: () => undefined };
  const code = 'configuration-mismatch';
  const { store } = await counted(t, new Counter(), new StoreWithoutSnapshot());
  await assert.rejects(Holdfast.start({ ...alone, store }), { code });

  const ofRegistry = new StoreWithoutSnapshot();
  const registry = await Holdfast.start({ ...alone, store: ofRegistry });
  await registry.registry.put('key', 'value');
  await registry.stop();
  await assert.rejects(startNode(t, { store: ofRegistry, stateMachine: new Counter() }), { code });
});

test('[OWN-40] commands wait until a snapshot has yielded its first chunk', async (t) => {
  const seen: number[] = [];
  let whileCopying: (() => void) | undefined;
  class Copying extends Counter {
    override async *snapshot(): AsyncGenerator<Uint8Array> {
      const before = this.count;
      whileCopying?.();
      await sleep(50);
      seen.push(this.count - before);
      yield this.query();
    }
  }
  const node = await startNode(t, { stateMachine: new Copying() });
  await add(node, 1);
  const adds: Promise<void>[] = [];
  whileCopying = () => void adds.push(sleep(0).then(() => add(node, 1)));
  seen.length = 0;
  for (const use of [() => node.saveSnapshot(), () => buffer(node.backup()), () => node.verify()]) {
    await use();
    await Promise.all(adds);
  }
  whileCopying = undefined;
  assert.deepEqual(seen, [0, 0, 0]);
  assert.equal(await countOn(node), 4);
});

test('[OWN-41] a start on the store of the other kind of node names the cause', async (t) => {
  const alone = { id: 'a', listen: '127.0.0.1:0', log: () => undefined };
  const { store } = await counted(t, new Counter());
  const code = 'configuration-mismatch';
  await assert.rejects(Holdfast.start({ ...alone, store }), { code, message: /`stateMachine`$/ });
  assert.equal(await countOn(await startNode(t, { store, stateMachine: new Counter() })), 100);

  const ofRegistry = new MemoryLogStore();
  const registry = await Holdfast.start({ ...alone, store: ofRegistry });
  await registry.registry.put('key', 'value');
  await registry.saveSnapshot();
  await registry.stop();
  const starting = startNode(t, { store: ofRegistry, stateMachine: new Counter() });
  await assert.rejects(starting, { code, message: /holds a registry/ });
});

test('[OWN-33] an `appliedIndex` that returns no index fails the start', async (t) => {
  for (const index of [undefined, -1, 1.5, 1n, Promise.resolve(1)]) {
    const stateMachine = Object.assign(new Counter(), { appliedIndex: () => index as number });
    const expected = { code: 'invalid-argument', message: /or 0 if it is empty/ };
    await assert.rejects(startNode(t, { stateMachine }), expected);
  }
});

test('[OWN-34] any exception of a machine with `appliedIndex` stops its node', async (t) => {
  const node = await startNode(t, { stateMachine: new ResumingCounter() });
  await assert.rejects(node.propose(Buffer.from('other'), PATIENT), { outcome: 'unknown' });
  assert.match((await node.stopped)!.message, /could not apply log index \d+: no such command/);
});

test('[OWN-35] after a fatal error, `stopped` resolves once the store is closed', async (t) => {
  class SlowStore extends MemoryLogStore {
    override async close(): Promise<void> {
      await sleep(50);
      await super.close();
    }
  }
  class Failing extends Counter {
    override apply(): never {
      throw new HoldfastError('internal', 'broken');
    }
  }
  const store = new SlowStore();
  const node = await startNode(t, { store, stateMachine: new Failing() });
  node.propose(ADD, PATIENT).catch(() => undefined);
  assert.equal((await node.stopped)?.code, 'internal');
  assert.equal(await countOn(await startNode(t, { store, stateMachine: new Counter() })), 1);
});
