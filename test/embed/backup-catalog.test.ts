import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupName, catalogOf, outdated } from '../../src/backups/catalog.ts';
import { recordIn, recordText } from '../../src/backups/record.ts';
import { isDue, type ScheduleView } from '../../src/backups/schedule.ts';

const catalogWith = (names: string[]) => catalogOf(names.map((name) => ({ name, bytes: 1 })));

test('[AUTO-4] the epoch and the index order backups, whatever their dates', () => {
  const names = [
    '20300101T000000Z-10-7-5.hfb.gz',
    '20290101T000000Z-9-3-100-final.hfb.gz',
    '20310101T000000Z-9-3-99.hfb.gz',
  ];
  const others = ['owner-9.json', 'owner-10.json', 'monday.hfb.gz', 'probe'];
  const { backups, owners } = catalogWith([...others, ...names.toReversed()]);
  assert.deepEqual([backups.map(backupName), owners], [names, [10, 9]]);
});

test('[AUTO-1] the rule keeps ten backups, and the last of 24 hours and of 30 days', () => {
  const names = Array.from({ length: 40 * 48 }, (_, index) => {
    const savedAt = Date.UTC(2030, 0, 1) + index * 1_800_000;
    return backupName({ savedAt, epoch: 1, term: 1, index, isFinal: false });
  });
  const deleted = new Set(outdated(catalogWith([...names, 'monday.hfb.gz'])));
  const kept = names.filter((name) => !deleted.has(name));
  assert.deepEqual(kept.slice(-10), names.slice(-10));
  assert.deepEqual([kept.length, kept[0]!.slice(0, 13)], [10 + 19 + 29, '20300111T2330']);
  assert.equal(deleted.has('monday.hfb.gz'), false);
  assert.deepEqual(outdated(catalogWith(kept)), []);
});

test('[AUTO-17] marks of 0.8.0 and yielded files are no backups, and are not thinned out', () => {
  const yielded = Array.from({ length: 20 }, (_, i) => `yielded-2-0123456789ab-${20 - i}.hfb.gz`);
  const catalog = catalogWith(['quiet-2-0123456789ab-1', ...yielded.toReversed()]);
  assert.deepEqual(
    catalog.yielded.map(({ name }) => name),
    yielded,
  );
  assert.deepEqual([catalog.backups, outdated(catalog)], [[], []]);
});

test('[AUTO-4] a record keeps its fields, and a damaged one names nobody', () => {
  const text =
    '{"clusterName":"shop","clusterId":"c","host":"h","writer":"w","replica":"r","beat":3,' +
    '"start":"begin","claim":"x","term":4,"parent":"p","keptIndex":5,"members":["a:1"],' +
    '"secrets":["s"],"rank":2,"isEphemeral":true,"storage":"s3://b"}';
  assert.equal(recordText(recordIn(1, text)), text);
  assert.deepEqual(recordIn(1, '{"members":[7],"term":"x"}'), recordIn(1, text.slice(0, 30)));
});

/** Returns after how many seconds the next backup follows one that has taken `tookMs`. */
function period(megabytes: number, tookMs: number, more: Partial<ScheduleView> = {}): number {
  const bytes = megabytes * 1e6;
  const view = { everyMs: undefined, isUrgent: false, haveUsersChanged: false, ...more };
  for (let ageMs = 0; ; ageMs += 1_000) {
    const attempt = { ageMs, tookMs, wasUrgent: view.isUrgent };
    if (isDue({ stateBytes: bytes, last: { ageMs, bytes }, attempt, ...view }))
      return ageMs / 1_000;
  }
}

test('[AUTO-21] the period of backups follows the size of the state, and a stop', () => {
  assert.deepEqual(
    [period(1, 50), period(4, 900), period(5, 50), period(200, 14_000)],
    [8, 8, 60, 280],
  );
  assert.equal(period(1, 50, { everyMs: 60_000 }), 60);
  const isUrgent = true;
  assert.deepEqual([period(1, 900, { isUrgent }), period(200, 14_000, { isUrgent })], [1, 42]);
  const attempt = { ageMs: 0, tookMs: 14_000, wasUrgent: false };
  assert.equal(period(200, 14_000, { isUrgent, attempt }), 0);
});
