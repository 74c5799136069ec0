/** Named maps, tested with single commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MapCommand, RegistryResult, Revision, SessionId } from '../../src/registry/index.ts';
import { bytes, rejected, resultOf, Rig, textOf } from './rig.ts';

const ANY = 0 as Revision;
const NOBODY = 0 as SessionId;

class MapRig extends Rig {
  as(session: SessionId, command: MapCommand): RegistryResult {
    return this.do(command, { session });
  }

  openMap(map: string, by: SessionId, persist = true, prune = false): Revision {
    const result = this.as(by, { type: 'openMap', map, created: ANY, persist, prune });
    return resultOf(result, 'map').created;
  }

  mapPut(map: string, key: string, text: string, by = NOBODY, created = ANY): RegistryResult {
    return this.as(by, { type: 'mapPut', map, created, key, value: bytes(text) });
  }

  mapRemove(map: string, key: string, created = ANY): RegistryResult {
    return this.as(NOBODY, { type: 'mapRemove', map, created, key });
  }

  drop(map: string, created = ANY): RegistryResult {
    return this.as(NOBODY, { type: 'dropMap', map, created });
  }

  value(map: string, key: string): string | undefined {
    return textOf(this.get(`\0m${map}\0${key}`));
  }

  /** The events of the last revision, as `type key`. */
  lastEvents(): string[] {
    const { revision } = this.stats();
    const [last] = this.events(revision);
    return last === undefined ? [] : last.events.map(({ type, record }) => `${type} ${record.key}`);
  }
}

test('[MAP-1] [MAP-2] opening again and removing nothing change nothing', () => {
  const rig = new MapRig();
  const session = rig.open();
  rig.openMap('flags', session);
  const { revision } = rig.stats();
  rig.openMap('flags', session);
  rig.mapRemove('flags', 'absent');
  assert.equal(rig.stats().revision, revision);
});

test('[B2] [MAP-4] dropping removes map, entries and openers in one revision', () => {
  const rig = new MapRig();
  const [one, two] = [rig.open(), rig.open()];
  rig.openMap('flags', one);
  rig.openMap('flags', two);
  rig.openMap('flags2', one);
  rig.mapPut('flags2', 'a', 'stays');
  for (const key of ['b', 'a']) rig.mapPut('flags', key, '');
  rig.mapRemove('flags', 'b');
  resultOf(rig.drop('flags'), 'done');
  const openers = [one, two].map((id) => `delete \0oflags\0${id.toString(16).padStart(16, '0')}`);
  assert.deepEqual(rig.lastEvents(), [
    'delete \0mflags',
    'delete \0mflags\0a',
    'delete \0Mflags',
    ...openers,
  ]);
  assert.equal(rig.value('flags2', 'a'), 'stays');
});

test('[MAP-7] names, keys, values and sizes beyond the limits are rejected with the rule', () => {
  const rig = new MapRig({ maxKeyBytes: 4, maxValueBytes: 3, maxMapEntries: 2 });
  const session = rig.open();
  for (const map of ['', 'a\0b', 'x'.repeat(256)]) {
    const command = { type: 'openMap', map, created: ANY, persist: true, prune: false } as const;
    assert.match(rejected(rig.as(session, command), 'invalid-argument'), /name has 1 to 255 bytes/);
  }
  rig.openMap('m'.repeat(255), session);
  rig.openMap('m', session);
  rejected(rig.mapPut('m', '', ''), 'invalid-key');
  assert.match(rejected(rig.mapPut('m', '12345', ''), 'too-large'), /maxKeyBytes/);
  assert.match(rejected(rig.mapRemove('m', '12345'), 'too-large'), /maxKeyBytes/);
  assert.match(rejected(rig.mapPut('m', 'a', '1234'), 'too-large'), /maxValueBytes/);
  rig.mapPut('m', 'a', '');
  rig.mapPut('m', 'b', '');
  assert.match(rejected(rig.mapPut('m', 'c', ''), 'too-large'), /"m" has 2 entries.*maxMapEntries/);
  resultOf(rig.mapPut('m', 'a', 'new'), 'key');
  rig.mapRemove('m', 'b');
  resultOf(rig.mapPut('m', 'c', ''), 'key');
  const restored = rig.restored(rig.snapshot());
  const full = { type: 'mapPut', map: 'm', created: ANY, key: 'd', value: bytes('') } as const;
  assert.match(rejected(restored.do(full), 'too-large'), /maxMapEntries/);
});

test('[MAP-8] the retry of a map command gets the first result, also after a restore', () => {
  const rig = new MapRig();
  const session = rig.open();
  const header = { session, sequence: 1, acknowledged: 0 };
  const open = { type: 'openMap', map: 'm', created: ANY, persist: true, prune: false } as const;
  const first = rig.do(open, header);
  rig.drop('m');
  assert.deepEqual(rig.do(open, header), first);
  assert.deepEqual(rig.restored(rig.snapshot()).do(open, header), first);
});
