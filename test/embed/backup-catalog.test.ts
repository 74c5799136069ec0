import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupName, catalogOf, outdated } from '../../src/backups/catalog.ts';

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
