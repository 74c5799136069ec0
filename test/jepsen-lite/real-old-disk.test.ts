/**
 * An old copy of a disk is used only if a cluster cannot notice it; how a round ends; the parts of
 * a run.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { stagesOfAll } from '../../jepsen-lite/real/stages.ts';
import { reportsDamage } from '../../jepsen-lite/real/process-supervisor.ts';
import { OldDisks } from '../../jepsen-lite/real/old-disks.ts';
import { coreOf, nextRestoreStep } from '../../jepsen-lite/real/restore-membership.ts';
import { workloads } from '../../jepsen-lite/workloads/index.ts';
import { storeIn } from '../../src/cli/store-choice.ts';
import type { LogStore } from '../../src/log-store/index.ts';
import { encodeMembership } from '../../src/raft/index.ts';
import type { Entry, LogIndex, NodeId, Term } from '../../src/raft/index.ts';

function entry(index: number): Entry {
  const data = new Uint8Array([index]);
  return {
    index: index as LogIndex,
    term: 1 as Term,
    time: index,
    type: 'command',
    data,
    recorded: undefined,
  };
}

function membershipOf(index: number, voter: string): Entry {
  const id = voter as NodeId;
  const data = encodeMembership({
    clusterId: 'c',
    voters: [id],
    outgoing: [],
    learners: [],
    promotable: [],
    members: { [id]: { address: `${voter}:1`, storeId: 's' } },
  });
  return { ...entry(index), type: 'membership', data };
}

async function inStore<T>(directory: string, use: (store: LogStore) => Promise<T>): Promise<T> {
  const store = await storeIn('sqlite', directory);
  await store.open({ newStoreId: 'first' });
  try {
    return await use(store);
  } finally {
    await store.close();
  }
}

test('[REAL-9] an old copy replaces a disk only if nothing depends on the lost data', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'holdfast-old-'));
  t.after(() => rmSync(home, { recursive: true, force: true }));
  const directory = join(home, 'a');
  mkdirSync(directory);
  let applied = 1;
  const status = (): { appliedIndex: number } => ({ appliedIndex: applied });
  const disks = new OldDisks('sqlite', { status }, 0);
  await inStore(directory, (store) => store.storeEntries([entry(1)]));
  const kept = await disks.keep(directory);
  await inStore(directory, (store) => store.storeEntries([entry(2)]));
  assert.deepEqual(await disks.putBack(kept, directory, ['b']), {
    type: 'refused',
    why: 'b lacks entries that it holds',
  });
  applied = 2;
  const other = await disks.keep(directory);
  assert.deepEqual(await disks.putBack(kept, directory, ['b']), { type: 'putBack', through: 2 });
  await inStore(directory, async (store) => {
    assert.equal(store.lastIndex(), 1);
    await store.storeMetadata({ ...store.getMetadata(), term: 7 as Term });
  });
  assert.deepEqual(await disks.putBack(other, directory, ['b']), {
    type: 'refused',
    why: 'its metadata differs',
  });
  const before = await disks.keep(directory);
  await inStore(directory, (store) => store.storeEntries([membershipOf(2, 'a')]));
  assert.deepEqual(await disks.putBack(before, directory, ['b']), {
    type: 'refused',
    why: 'its membership differs',
  });
});

test('[REAL-10] all workloads that must pass share the time; none has less than a round', () => {
  const most = stagesOfAll({ seed: 5, faultsMs: 600_000, roundMs: 20_000 });
  const names = most.map(({ workload }) => workload().name);
  const wanted = Object.keys(workloads).filter((name) => name !== 'lock-unfenced');
  assert.deepEqual(names.toSorted(), wanted.toSorted());
  assert.equal(new Set(most.map(({ seed }) => seed)).size, most.length);
  const few = stagesOfAll({ seed: 5, faultsMs: 70_000, roundMs: 20_000 });
  assert.deepEqual(
    few.map(({ workload, faultsMs }) => [workload().name, faultsMs]),
    names.slice(0, 3).map((name) => [name, 23_333]),
  );
  assert.equal(stagesOfAll({ seed: 5, faultsMs: 1_000, roundMs: 20_000 }).length, 1);
});

test('[REAL-11] a majority with good disks is healed first; then each node returns', () => {
  const initialMembers = ['a', 'b', 'c', 'd', 'e'];
  assert.deepEqual(coreOf(initialMembers, ['d', 'a', 'c', 'b'], true), ['d', 'a', 'c']);
  assert.deepEqual(coreOf(initialMembers, ['d', 'a', 'c', 'b'], false), initialMembers);
  const voter = {
    isInitialMember: true,
    role: 'voter',
    isRunning: true,
    hasAll: true,
    isFound: true,
  };
  assert.equal(nextRestoreStep(voter), undefined);
  assert.equal(nextRestoreStep({ ...voter, isRunning: false }), 'start');
  assert.equal(nextRestoreStep({ ...voter, isFound: false }), 'wait');
  assert.equal(nextRestoreStep({ ...voter, role: undefined }), 'readmit');
  const demoted = { ...voter, role: 'learner', isFound: false };
  assert.equal(nextRestoreStep(demoted), 'promote', 'demoted, and then its disk was lost');
  assert.equal(nextRestoreStep({ ...demoted, hasAll: false }), 'wait');
  const spare = { ...voter, isInitialMember: false };
  assert.equal(nextRestoreStep(spare), 'remove');
  assert.equal(nextRestoreStep({ ...spare, role: undefined }), 'empty');
  assert.equal(nextRestoreStep({ ...spare, role: undefined, isRunning: false }), undefined);
});

test('[REAL-11] an abort of the driver does not count as damage, nor does any other error', () => {
  const aborted =
    "node: leveldb/dbformat.h:99: Slice leveldb::Key(): Assertion `size >= 8' failed.";
  assert.equal(reportsDamage(aborted), false);
  assert.equal(reportsDamage('corrupt-data: the stored entry 5 is damaged'), true);
  assert.equal(reportsDamage('TypeError: x is not a function'), false);
});
