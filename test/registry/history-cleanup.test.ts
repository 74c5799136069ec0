/** Compacted history is really removed from memory, which no query can show. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resolveLimits } from '../../src/registry/schema/limits.ts';
import { SnapshotView } from '../../src/registry/snapshot/snapshot-writer.ts';
import { changeAt } from '../../src/registry/store/history.ts';
import { RegistryState } from '../../src/registry/state.ts';
import { EXCLUSIVE, type RegistryCommand, type SessionId } from '../../src/registry/index.ts';
import { bytes, NONE } from './rig.ts';
import { applyCommand } from './apply-command.ts';

class Inside {
  readonly state: RegistryState = new RegistryState(resolveLimits({ historyRevisions: 3 }));
  index = 0;

  do(command: RegistryCommand, session: SessionId = 0 as SessionId): void {
    const header = { session, sequence: 0, acknowledged: 0, node: 'a' };
    this.index++;
    applyCommand(this.state, { header, command }, this.index, this.index);
  }

  put(key: string, text: string): void {
    const value = bytes(text);
    this.do({ type: 'put', key, value, ttlMs: 0, ephemeral: false, lock: false });
  }

  /** The next command removes what a command leaves, because the result may still refer to it. */
  tidyUp(): void {
    this.do({ type: 'tick' });
  }

  versionsOf(key: string): number {
    let version = this.state.store.find(key)?.latest;
    let count = 0;
    for (; version !== undefined; version = version.previous) count++;
    return count;
  }
}

test('[REG-27] old versions, deleted keys and events go with their history', () => {
  const inside = new Inside();
  const { store } = inside.state;
  inside.put('gone', '');
  inside.do({ type: 'delete', key: 'gone' });
  for (let i = 0; i < 100; i++) inside.put('k', `${i}`);
  inside.tidyUp();
  assert.equal(store.find('gone'), undefined);
  // The three in history, and the one before them.
  assert.equal(inside.versionsOf('k'), 4);
  assert.equal(store.history.slice(0).length, 3);
});

test('[REG-27] a lock without places in its queue or in history takes no memory', () => {
  const inside = new Inside();
  inside.do({ type: 'openSession', ttlMs: 1000, label: '', metadata: NONE, trapExits: false });
  const session = inside.index as SessionId;
  inside.do({ type: 'lock', name: 'job', wait: true, metadata: NONE, terms: EXCLUSIVE }, session);
  inside.do({ type: 'closeSession', session });
  assert.notEqual(inside.state.store.locks.queue('job'), undefined);
  for (let i = 0; i < 5; i++) inside.put('k', '');
  assert.equal(inside.state.store.locks.queue('job'), undefined);
});

test('[REG-20] [REG-27] an open snapshot keeps the history that it needs until it is read', () => {
  const inside = new Inside();
  for (let i = 0; i < 10; i++) inside.put('k', '');
  const cut = new SnapshotView(inside.state);
  for (let i = 0; i < 500; i++) inside.put('k', '');
  inside.tidyUp();
  assert.equal(inside.versionsOf('k'), 504);
  cut.close('done');
  for (let i = 0; i < 20; i++) inside.put('k', '');
  inside.tidyUp();
  assert.equal(inside.versionsOf('k'), 4);
});

test('[SRV-60] what history holds is counted without reading all of it again', () => {
  const inside = new Inside();
  const { compaction, store } = inside.state;
  const { history } = store;
  const at = history.at.bind(history);
  let reads = 0;
  history.at = (revision) => {
    reads += 1;
    return at(revision);
  };
  for (let i = 0; i < 50; i++) {
    inside.put(`k${i % 7}`, 'x'.repeat(i));
    let held = 0;
    for (let revision = compaction.compactRevision + 1; revision <= history.last; revision++) {
      const { key, previous } = changeAt(at(revision)!, 0);
      held += 256 + key.length + (previous?.valueLength ?? 0);
    }
    reads = 0;
    assert.equal(compaction.holdsMoreThan(held), false);
    assert.equal(compaction.holdsMoreThan(held - 1), true);
    assert.ok(reads <= 1, `${reads} revisions were read`);
  }
});
