/** What the registry keeps about compacted history, and whether a client controls compaction. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { finish, MIB } from '../../src/base/index.ts';
import { decodeEvents, type Revision, type RevisionEvents } from '../../src/registry/index.ts';
import { CompactedDeletes } from '../../src/registry/store/compacted-deletes.ts';
import { rejected, Rig } from './rig.ts';

const HOUR_MS = 3_600_000;

test('[ETCD-762] the summary of deletes is bounded, and misses none', async () => {
  const deletes = new CompactedDeletes(0);
  const random = await fc.sample(fc.nat(1e6), { seed: 1, numRuns: 6_000 });
  const keys = random.map((n) => `${n % 2 === 0 ? 'a' : 'z'}/${n}`.padEnd(n % 200, '.'));
  for (const [i, key] of keys.entries()) deletes.add(key, i + 1);
  assert.ok(deletes.spans.length < 2_048);
  assert.ok(keys.every((key, i) => deletes.mayHave({ start: key, end: `${key}\0` }, i + 1)));
  assert.equal(deletes.mayHave({ start: 'm/', end: 'm0' }, 1), false, 'other prefixes stay free');
  assert.equal(deletes.mayHave({ start: '', end: undefined }, keys.length + 1), false);
});

function resumptionOf({ machine }: Rig, start: string, from: number, wantsPuts: boolean) {
  const reader = machine.view.openReader([machine.view.compactRevision])!;
  const resumption = finish(reader.resume({ start, end: `${start}\0`, from, wantsPuts }));
  reader.close();
  return resumption;
}

function resumes(rig: Rig, start: string, from: number, wantsPuts = true): boolean {
  return resumptionOf(rig, start, from, wantsPuts) !== undefined;
}

test('[ETCD-762] snapshots carry the compacted deletes, which are noted from level 4 on', () => {
  const rig = new Rig({ historyRevisions: 1 });
  for (let i = 0; i < 3; i++) rig.put('busy', '');
  rig.raise();
  rig.put('gone', '');
  const from = rig.machine.view.revision + 1;
  rig.delete('gone');
  for (let i = 0; i < 3; i++) rig.put('busy', '');
  const copy = rig.restored(rig.snapshot());
  const found = [
    resumes(copy, 'quiet', 1),
    resumes(copy, 'quiet', from),
    resumes(copy, 'gone', from),
  ];
  assert.deepEqual(found, [false, true, false]);
  assert.deepEqual(
    [resumes(copy, 'busy', from), resumes(copy, 'busy', from, false)],
    [false, true],
  );
});

test('[ETCD-762] a watch of one old key resumes, though the summary covers that key', () => {
  const rig = new Rig({ historyRevisions: 1 });
  rig.raise();
  const [kept, gone] = ['kept', 'gone'].map((end) => end.padStart(200, '.')) as [string, string];
  for (const key of [gone, kept]) rig.put(key, '');
  const from = rig.machine.view.revision;
  rig.delete(gone);
  for (let i = 0; i < 3; i++) rig.put('busy', '');
  assert.deepEqual([resumes(rig, kept, from), resumes(rig, gone, from)], [true, false]);
});

test('[ETCD-762] a watch resumes with the puts of its first revision, and loses none', () => {
  const rig = new Rig({ historyRevisions: 1 });
  rig.raise();
  rig.put('k', 'v');
  const from = rig.machine.view.revision;
  for (let i = 0; i < 3; i++) rig.put('busy', '');
  const resumed = (revision: number) => resumptionOf(rig, 'k', revision, true);
  assert.equal(resumed(from - 1), undefined);
  const [{ revision, events }] = decodeEvents(resumed(from)!.payload!) as [RevisionEvents];
  assert.deepEqual([revision, events.map(({ record }) => record.key)], [from, ['k']]);
  assert.deepEqual(resumed(from + 1), { next: rig.machine.view.revision + 1, payload: undefined });
});

function takenOver(): Rig {
  const rig = new Rig({ historyRevisions: 2 });
  rig.raise();
  rig.do({ type: 'setMemoryLimit', limit: { heapBytes: MIB, totalBytes: MIB } });
  rig.do({ type: 'compact', revision: rig.machine.view.revision, takesOver: true });
  return rig;
}

test('[ETCD-763] the limits of history pause for an hour after a takeover', () => {
  const first = takenOver();
  const rig = first.restored(first.snapshot());
  const { compactRevision } = rig.machine.view;
  for (let i = 0; i < 10; i++) rig.put('k', '');
  assert.equal(rig.machine.view.compactRevision, compactRevision);
  const revision = (compactRevision + 1) as Revision;
  rejected(rig.do({ type: 'compact', revision, takesOver: true }), 'compacted');
  rig.time += HOUR_MS;
  rig.put('k', '');
  assert.ok(rig.machine.view.compactRevision >= rig.machine.view.revision - 2);
});

test('[ETCD-763] the memory limit holds after a takeover', () => {
  const rig = takenOver();
  for (let i = 0; i < 50; i++) assert.equal(rig.put('k', 'x'.repeat(50_000)).type, 'key');
  const kept = rig.machine.view.revision - rig.machine.view.compactRevision;
  assert.ok(kept > 2 && kept < 25, `${kept} revisions`);
});
