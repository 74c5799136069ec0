/** A machine on disk that goes back to a release without `appliedIndex`, and forward again. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { levelFor } from '../../src/base/index.ts';
import { MemoryLogStore } from '../../src/index.ts';
import type { ApplyContext, SnapshotContext } from '../../src/index.ts';
import { findStaleIndex } from '../../src/node/apply/stale-index.ts';
import type { NodeOptions } from '../../src/node/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { add, Counter, countOn, ResumingCounter, startNode } from './support/sqlite-counter.ts';

/** The earlier release, which leaves the index in the database as it is. */
class EarlierCounter extends Counter {
  readonly #index = new ResumingCounter(this.db).appliedIndex();

  override apply(command: Uint8Array, context: ApplyContext): Uint8Array {
    return super.apply(command, { ...context, index: this.#index });
  }

  override restore(chunks: AsyncIterable<Uint8Array>, context?: SnapshotContext): Promise<void> {
    return super.restore(chunks, { ...context!, index: this.#index });
  }
}

/** Runs a single node, which adds `times`. Returns its count, and how often it has restored. */
async function run(t: TestContext, store: MemoryLogStore, stateMachine: Counter, times = 0) {
  const node = await startNode(t, { store, stateMachine });
  await add(node, times);
  const count = await countOn(node);
  await node.stop();
  return { count, restores: stateMachine.calls.restore };
}

/** Counts to 10 with the index, and to 20 without it. */
async function rolledBack(t: TestContext) {
  const [store, { db }] = [new MemoryLogStore(), new Counter()];
  await run(t, store, new ResumingCounter(db), 10);
  await run(t, store, new EarlierCounter(db), 10);
  return { store, db };
}

test('[OWN-42] the start after a rollback restores, and the next one resumes', async (t) => {
  const { store, db } = await rolledBack(t);
  assert.deepEqual(await run(t, store, new ResumingCounter(db)), { count: 20, restores: 1 });
  assert.deepEqual(await run(t, store, new ResumingCounter(db)), { count: 20, restores: 0 });
  await run(t, store, new EarlierCounter(db), 10);
  assert.deepEqual(await run(t, store, new ResumingCounter(db)), { count: 30, restores: 1 });
});

test('[OWN-42] that restore is repeated if it fails, or the database loses it', async (t) => {
  const { store, db } = await rolledBack(t);
  class Failing extends ResumingCounter {
    override async restore(): Promise<void> {
      throw new Error('killed');
    }
  }
  await assert.rejects(run(t, store, new Failing(db)), /killed/);
  db.exec('BEGIN');
  assert.equal((await run(t, store, new ResumingCounter(db))).count, 20);
  db.exec('ROLLBACK');
  assert.equal((await run(t, store, new ResumingCounter(db))).count, 20);
});

test('[OWN-42] one member of three rolls back and forward', async (t) => {
  const [a = '', b = '', c = ''] = await freeAddresses(3);
  const peers = { a, b, c };
  const [store, { db }] = [new MemoryLogStore(), new Counter()];
  const others = ['a', 'b'].map((id) =>
    startNode(t, { id, peers, stateMachine: new ResumingCounter() }),
  );
  let [least, most] = [0, 0];
  for (const Machine of [ResumingCounter, EarlierCounter, ResumingCounter]) {
    const node = await startNode(t, { id: 'c', peers, store, stateMachine: new Machine(db) });
    await Promise.all(others);
    // An election leaves the outcome of a command unknown.
    for (const goal = least + 10; least < goal && most < 100; most++) {
      const [added] = await Promise.allSettled([add(node, 1)]);
      if (added.status === 'fulfilled') least++;
    }
    const count = await countOn(node);
    assert.ok(least <= count && count <= most, `${count} after ${least} to ${most} commands`);
    await node.stop();
  }
  assert.equal(least, 30);
});

test('[OWN-42] no index is trusted at a level at which 0.8.0 may have run', async (t) => {
  const [store, stateMachine] = [new MemoryLogStore(), new ResumingCounter()];
  await run(t, store, stateMachine, 10);
  const recovered = await store.open({ newStoreId: 'a' });
  t.after(() => store.close());
  const staleAt = (level: number): number | undefined => {
    const { snapshot } = recovered;
    const options: Partial<NodeOptions> = { stateMachine, mayKeepState: true };
    return findStaleIndex(options as NodeOptions, {
      ...recovered,
      snapshot: { ...snapshot!, membership: { ...snapshot!.membership, level } },
      membershipEntries: [],
    });
  };
  assert.notEqual(staleAt(levelFor('trustedIndex')), stateMachine.appliedIndex());
  assert.equal(staleAt(levelFor('trustedIndex') - 1), stateMachine.appliedIndex());
});
