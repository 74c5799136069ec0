import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNFILTERED } from '../../src/protocol/index.ts';
import { EXCLUSIVE } from '../../src/registry/store/lock-queue-entry.ts';
import {
  eventFilter,
  selectEvents,
  withBrokenLocks,
} from '../../src/server/watches/event-filter.ts';
import { resultOf, Rig } from '../registry/rig.ts';

test('[REG-27] the event of a broken lock keeps its value while it waits to be sent', () => {
  // A restore puts the value of a lock's place into a slab or a page.
  for (const length of [4000, 1000]) {
    const first = new Rig({ historyRevisions: 4 });
    first.raise();
    const metadata = new Uint8Array(length).fill(1);
    const lock = { type: 'lock', name: 'job', wait: false, metadata, terms: EXCLUSIVE } as const;
    const { token } = resultOf(first.do(lock, { session: first.open() }), 'lock');
    const rig = first.restored(first.snapshot());
    const broken = rig.do({ type: 'breakLock', name: 'job', token, reason: '' });
    assert.ok('revision' in broken);

    const filter = eventFilter({ ...UNFILTERED, causes: ['broken'], previous: true });
    const selection = withBrokenLocks({ start: '', end: undefined, filter });
    const [waiting] = selectEvents(rig.events(broken.revision), selection);
    const previous = waiting!.events[0]!.previous!;
    const before = Buffer.from(previous.value);
    for (let i = 0; i < 200; i++) rig.put('other', 'x'.repeat(before.length));
    assert.ok(before.equals(previous.value), `metadata of ${length} bytes`);
  }
});
