/** A server keeps the view and the feed of its registry while restores replace the state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Revision } from '../../src/registry/index.ts';
import { restore, Rig } from './rig.ts';

/** Restores the state of `source` into the registry of `rig`. */
function catchUp(rig: Rig, source: Rig): void {
  restore(rig.machine, source.machine.snapshotChunks());
  rig.index = source.index;
}

test('[WATCH-6] a view shows the restored state, and the commands after it', () => {
  const source = new Rig({ maxKeyBytes: 100 });
  const session = source.open();
  for (const key of ['a', 'b', 'c']) source.put(key, '');
  const rig = new Rig();
  const { view } = rig.machine;
  const reader = view.openReader([view.revision])!;

  catchUp(rig, source);
  assert.deepEqual([view.revision, view.counts.keys, view.limits.maxKeyBytes], [3, 3, 100]);
  assert.notEqual(view.openedWith(session), undefined);
  assert.equal(reader.isLost, true);
  rig.put('d', '');
  assert.deepEqual([view.revision, view.counts.keys], [4, 4]);
});

test('[WATCH-6] a feed continues after the restored revision, and keeps unread events', () => {
  const source = new Rig();
  for (const key of ['a', 'b', 'c']) source.put(key, '');
  const rig = new Rig();
  const { feed } = rig.machine;
  rig.put('a', '');

  catchUp(rig, source);
  assert.deepEqual(feed.takeEvents(), []);
  const history = feed.eventsSince(1 as Revision, '', undefined, 10);
  assert.equal(history.type === 'events' && history.events.length, 3);
  for (const value of ['1', '2', '3']) rig.put('a', value);
  rig.do({ type: 'compact', revision: 6 as Revision });
  rig.machine.freeMemory();
  assert.deepEqual(
    feed.takeEvents().map(({ revision }) => revision),
    [4, 5, 6],
  );
});

test('[WATCH-6] a feed reports a restore, and then the lock queues of the restored state', () => {
  const source = new Rig();
  const holder = source.open();
  const token = source.token('lock', holder);
  const rig = new Rig();
  const tokens: (number | undefined)[] = [];
  rig.machine.feed.onQueueEntryDecided((decided) => tokens.push(decided));

  catchUp(rig, source);
  assert.deepEqual(tokens, [undefined]);
  rig.close(holder);
  assert.deepEqual(tokens, [undefined, token]);
});
