/** Permissions survive snapshots and restores, and replicas agree on them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { SnapshotImage } from '../../src/registry/index.ts';
import { RIGHTS_KEY } from '../../src/registry/schema/reserved-keys.ts';
import { everyLog } from './generate.ts';
import { anyRightsCommand } from './rights-generate.ts';
import { rejected, restore } from './rig.ts';
import { idOf, keys, RightsRig } from './rights-rig.ts';

function copyOf(rig: RightsRig, snapshot: Uint8Array): RightsRig {
  const copy = new RightsRig();
  restore(copy.machine, [snapshot]);
  copy.index = rig.index;
  copy.time = rig.time;
  return copy;
}

function seedOf(rig: RightsRig): Buffer {
  const image = new SnapshotImage();
  image.push(rig.snapshot());
  image.finish();
  return Buffer.concat([...image.seed(rig.index, 1000).chunks()]);
}

test('[SM-129] after any commands a restored replica has the same rights', async () => {
  const changes = fc.array(anyRightsCommand, { maxLength: 25 });
  const login = fc.integer({ min: 0, max: 20 });
  await fc.assert(
    fc.property(changes, everyLog(15), changes, login, (before, log, after, asking) => {
      const rig = new RightsRig();
      for (const command of before) rig.do(command);
      for (const { header, command } of log) rig.do(command, { ...header, login: asking });
      const copy = copyOf(rig, rig.snapshot());
      assert.deepEqual(copy.rights.records, rig.rights.records);
      for (const one of [rig, copy]) for (const command of after) one.do(command);
      assert.ok(copy.snapshot().equals(rig.snapshot()));
      assert.ok(rig.rights.canChange);
    }),
    { numRuns: 100 },
  );
});

test('[SM-129] a cluster that is restored from a backup is as closed as the first one', () => {
  const rig = new RightsRig();
  rig.closed();
  const ann = rig.userWith('ann', [keys(['read'], 'a', 'b')]);
  const copy = copyOf(rig, seedOf(rig));
  assert.deepEqual(copy.rights.records, rig.rights.records);
  rejected(copy.do({ type: 'delete', key: 'a' }, { login: ann }), 'denied');
  rejected(copy.do({ type: 'delete', key: 'a' }, { login: 0 }), 'not-logged-in');
  // The new log may restart its indexes, but ids are not reused.
  copy.index = 0;
  assert.ok(idOf(copy.putUser({ name: 'bob' })) > ann);
});

test('[SM-129] each change leaves a record by which replicas are compared', () => {
  const rigs = [new RightsRig(), new RightsRig(), new RightsRig()];
  const [one, two, three] = rigs.map((rig, at) => {
    idOf(rig.putUser({ name: at === 2 ? 'bob' : 'ann' }));
    return rig.view(RIGHTS_KEY).record!;
  });
  assert.deepEqual(one, two);
  assert.notDeepEqual(one!.value, three!.value);
  assert.equal(one!.modRevision, rigs[0]!.rights.at);
});

test('[SRV-60] the leader of a closed cluster may still free memory in a full state', () => {
  const rig = new RightsRig();
  rig.closed();
  const { leaderSide, memory } = rig.machine;
  leaderSide.elected(rig.time);
  for (let i = 0; i < 100; i++) rig.put('k', 'x'.repeat(10_000));
  rig.machine.feed.skipEvents();
  for (let i = 0; i < 10; i++) {
    rig.time += 250;
    const due = leaderSide.due(rig.time, { isAgreed: true, level: 3, stateShare: 0.95 });
    if (due !== undefined) rig.applyBytes(due);
    rig.machine.freeMemory();
  }
  assert.ok(rig.stats().compactRevision > rig.rights.at, `${memory.valueBytes} bytes are left`);
});
