import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeEvents, encodeEvents, type Revision } from '../../src/registry/index.ts';
import { rejected, resultOf, Rig, textOf } from './rig.ts';

function since(rig: Rig, from: number, start: string, end: string | undefined, limit = 1e6) {
  return rig.machine.feed.eventsSince(from as Revision, start, end, limit);
}

test('[WATCH-1] taken events are every revision, once, in order', () => {
  const rig = new Rig();
  assert.deepEqual(rig.machine.feed.takeEvents(), []);
  rig.put('a', '1');
  rig.put('b', '1');
  assert.deepEqual(
    rig.machine.feed.takeEvents().map(({ revision }) => revision),
    [1, 2],
  );
  rig.delete('a');
  rig.delete('absent');
  assert.deepEqual(
    rig.machine.feed.takeEvents().map(({ revision }) => revision),
    [3],
  );
  assert.deepEqual(rig.machine.feed.takeEvents(), []);
});

test('[WATCH-1] events that were compacted before they were taken are still returned', () => {
  const rig = new Rig();
  rig.put('a', '1', { ttlMs: 10 });
  rig.put('b', '1');
  rig.time += 10;
  // Expires `a` first, as revision 3, and compacts it away in the same step.
  rig.do({ type: 'compact', revision: 3 as Revision });
  assert.deepEqual(
    rig.machine.feed.takeEvents().map(({ revision, events }) => [revision, events[0]?.type]),
    [
      [1, 'put'],
      [2, 'put'],
      [3, 'delete'],
    ],
  );
  assert.equal(since(rig, 3, '', undefined).type, 'compacted');
});

test('[WATCH-1] events that are never taken are kept no longer than history', () => {
  const rig = new Rig({ historyRevisions: 10 });
  for (let i = 1; i <= 3000; i++) rig.put('k', `${i}`);
  const taken = rig.machine.feed.takeEvents();
  assert.equal(taken.at(-1)?.revision, 3000);
  assert.ok(taken.length < 200, `${taken.length} revisions were kept`);
});

test('[WATCH-2] history from revision r begins with r and returns where it ended', () => {
  const rig = new Rig();
  for (let i = 1; i <= 5; i++) rig.put('k', `${i}`);
  const tail = since(rig, 3, '', undefined);
  assert.equal(tail.type, 'events');
  if (tail.type !== 'events') return;
  assert.deepEqual(
    tail.events.map(({ revision }) => revision),
    [3, 4, 5],
  );
  assert.deepEqual([tail.next, tail.scanned], [6, 3]);
  for (const next of [6, 9]) {
    const none = { type: 'events', events: [], next, scanned: 0 };
    assert.deepEqual(since(rig, next, '', undefined), none);
  }
});

test('[WATCH-3] a start in compacted history is reported, never skipped', () => {
  const rig = new Rig();
  for (let i = 1; i <= 5; i++) rig.put('k', `${i}`);
  rig.delete('k');
  rig.do({ type: 'compact', revision: 3 as Revision });
  for (const from of [1, 2, 3]) {
    assert.deepEqual(since(rig, from, '', undefined), { type: 'compacted', compactRevision: 3 });
  }
  const first = rig.events(4)[0]!.events[0]!;
  assert.equal(first.record.modRevision, 4);
  assert.equal(textOf(first.previous), '3');
});

test('[WATCH-4] events contain type, cause, the record and the previous one', () => {
  const rig = new Rig();
  const session = rig.open();
  rig.put('k', '1', { ttlMs: 10 });
  rig.put('k', '2', { ttlMs: 10 });
  rig.time = 2000;
  rig.tick();
  rig.put('e', '', { ephemeral: true, by: session });
  rig.close(session);
  const events = rig.events(1).flatMap((one) => one.events);
  const shape = events.map(({ type, cause, record, previous }) =>
    [type, cause, record.key, textOf(record), textOf(previous)].join(),
  );
  assert.deepEqual(shape, [
    'put,request,k,1,',
    'put,request,k,2,1',
    'delete,expired,k,,2',
    'put,request,e,,',
    'delete,sessionEnded,e,,',
  ]);
  const gone = events[2]!.record;
  assert.deepEqual([gone.modRevision, gone.version, gone.time], [3, 0, 2000]);
});

test('[WATCH-5] a range leaves out other keys and revisions, and keeps the rest whole', () => {
  const rig = new Rig();
  const session = rig.open();
  for (const key of ['a1', 'b', 'a2', 'c']) rig.put(key, '', { ephemeral: true, by: session });
  rig.close(session);
  const keys = (start: string, end?: string) =>
    rig.events(1, start, end).map((one) => one.events.map(({ record }) => record.key).join());
  assert.deepEqual(keys('a', 'b'), ['a1', 'a2', 'a1,a2']);
  assert.deepEqual(keys('b'), ['b', 'c', 'b,c']);
  assert.deepEqual(keys('x'), []);
});

test('[WATCH-6] history continues after a restore', () => {
  const rig = new Rig();
  const session = rig.open();
  for (let i = 1; i <= 6; i++) rig.put('k', `${i}`, { ephemeral: true, by: session });
  rig.close(session);
  rig.do({ type: 'compact', revision: 2 as Revision });
  const copy = rig.restored(rig.snapshot());
  assert.deepEqual(encodeEvents(copy.events(3)), encodeEvents(rig.events(3)));
  assert.equal(since(copy, 2, '', undefined).type, 'compacted');
  assert.deepEqual(copy.machine.feed.takeEvents(), []);
  copy.put('k', 'new');
  assert.deepEqual(
    copy.machine.feed.takeEvents().map(({ revision }) => revision),
    [8],
  );
  assert.deepEqual(
    copy.list('', 5).map(({ record }) => textOf(record)),
    ['5'],
  );
});

test('[WATCH-7] a limit counts revisions given, and next goes on without gap or repeat', () => {
  const rig = new Rig();
  for (let i = 0; i < 40_000; i++) rig.put(i % 1000 === 0 ? 'rare' : 'k', '');
  const seen: number[] = [];
  let from = 1;
  let calls = 0;
  while (from <= rig.machine.view.revision) {
    const part = since(rig, from, 'rare', undefined, 7);
    assert.equal(part.type, 'events');
    if (part.type !== 'events') return;
    assert.ok(part.events.length <= 7);
    seen.push(...part.events.map(({ revision }) => revision));
    assert.ok(part.next > from);
    from = part.next;
    calls++;
  }
  assert.deepEqual(
    seen,
    Array.from({ length: 40 }, (_, i) => i * 1000 + 1),
  );
  assert.ok(calls >= 6);
});

test('[WATCH-4] encoded events read back as they were', () => {
  const rig = new Rig();
  const session = rig.open();
  rig.put('k', 'x'.repeat(100), { ttlMs: 10 });
  rig.put('k', '2', { lock: true, by: session });
  rig.time = 9000;
  rig.close(session);
  const events = rig.events(1);
  const read = decodeEvents(encodeEvents(events));
  assert.deepEqual(encodeEvents(read), encodeEvents(events));
  assert.deepEqual(
    read.map(({ revision }) => revision),
    [1, 2, 3],
  );
  assert.equal(textOf(read[1]!.events[1]!.previous), 'x'.repeat(100));
});

test('[REG-21] history is kept within its limits: revisions, age, bytes', () => {
  const byCount = new Rig({ historyRevisions: 10 });
  for (let i = 0; i < 25; i++) byCount.put('k', `${i}`);
  assert.equal(byCount.machine.view.compactRevision, 15);

  const byAge = new Rig({ historyMs: 100 });
  for (let i = 0; i < 10; i++) {
    byAge.put('k', '');
    byAge.time += 20;
  }
  // At time 1180, changes of 1080 and before are removed: revisions 1 to 5.
  assert.equal(byAge.machine.view.compactRevision, 5);
  byAge.time += 1000;
  byAge.tick();
  assert.equal(byAge.machine.view.compactRevision, byAge.machine.view.revision);

  const byBytes = new Rig({ historyBytes: 1000 });
  for (let i = 0; i < 10; i++) byBytes.put('k', 'x'.repeat(199));
  assert.equal(byBytes.machine.view.compactRevision, 5);
});

test('[REG-21] compaction never changes what can still be read', () => {
  const rig = new Rig({ historyRevisions: 5 });
  const seen = new Map<number, string>();
  const show = (revision: number) =>
    rig
      .list('', revision)
      .map(({ record }) => `${record!.key}${textOf(record)}`)
      .join();
  for (let i = 0; i < 300; i++) {
    if (i % 3 === 2) rig.delete(`k${i % 7}`);
    else rig.put(`k${i % 7}`, `${i}`);
    seen.set(rig.machine.view.revision, show(0));
    for (let at = rig.machine.view.compactRevision; at <= rig.machine.view.revision; at++) {
      if (at > 0) assert.equal(show(at), seen.get(at));
    }
  }
});

test('[REG-22] compact moves the oldest readable revision up, never down or ahead', () => {
  const rig = new Rig();
  for (let i = 0; i < 5; i++) rig.put('k', `${i}`);
  const compact = (revision: number) => rig.do({ type: 'compact', revision: revision as Revision });
  assert.equal(resultOf(compact(3), 'done').revision, 5);
  assert.equal(rig.machine.view.compactRevision, 3);
  assert.match(rejected(compact(3), 'compacted'), /compacted to revision 3/);
  rejected(compact(6), 'invalid-argument');
  resultOf(compact(5), 'done');
  assert.equal(textOf(rig.get('k')), '4');
  assert.equal(rig.machine.view.revision, 5);
});

test('[REG-21] a revision is returned with complete events, or not at all', () => {
  const rig = new Rig({ historyRevisions: 100 });
  for (let i = 0; i < 1000; i++) rig.put(`k/${i}`, 'v');
  rig.machine.feed.takeEvents();
  const before = rig.machine.view.revision;
  const all = { type: 'deleteRange', start: 'k/', end: 'k0' } as const;
  rig.do({ type: 'txn', compares: [], success: [all], failure: [] });
  // Cleaning gets to the middle of the revision.
  for (let i = 0; i < 103; i++) rig.put('x', '');
  const taken = rig.machine.feed.takeEvents();
  assert.ok(taken[0]!.revision > before + 1, 'nobody takes this for all there was');
  const events = taken.flatMap((revision) => revision.events);
  assert.ok(events.every(({ type, previous }) => type === 'put' || previous !== undefined));
});

test('[REG-21] each past version of a busy key is found, while older ones are compacted', () => {
  const rig = new Rig({ historyRevisions: 200 });
  const texts: (string | undefined)[] = [];
  const textAt = (revision: Revision) => {
    const range = { start: 'k', end: 'k\0', limit: 1, keysOnly: false, revision };
    const result = rig.ask({ type: 'range', ...range });
    assert.ok(result.type === 'range');
    return textOf(result.views[0]?.record);
  };
  for (let last = 1; last <= 3_000; last++) {
    if (last % 7 === 0) {
      rig.put('other', '');
      texts[last] = texts[last - 1];
    } else if (last % 10 === 0) rig.delete('k');
    else rig.put('k', (texts[last] = `${last}`));
    // Some pauses are longer than the history.
    if (last % 1_000 < 500 || last % 25 !== 0) continue;
    for (let revision = last - 150; revision <= last; revision++) {
      assert.equal(textAt(revision as Revision), texts[revision], `${revision} of ${last}`);
    }
  }
});
