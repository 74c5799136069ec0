/** Very many keys that are due at the same moment, at the newest level. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RegistryCommand, Revision } from '../../src/registry/index.ts';
import { EXCLUSIVE } from '../../src/registry/store/lock-queue-entry.ts';
import { responseOf, resultOf, Rig, textOf } from './rig.ts';

const DUE = 3000;
const TTL_MS = 500;
const key = (i: number): string => `t/${String(i).padStart(4, '0')}`;
const one = (name: string) => ({ start: name, end: `${name}\0` });

/** `DUE` keys expire with the next command, and the key `kept` does not. */
function crowded(): Rig {
  const rig = new Rig();
  rig.raise();
  rig.put('kept', '1');
  for (let i = 0; i < DUE; i++) rig.put(key(i), 'old', { ttlMs: TTL_MS });
  rig.time += TTL_MS;
  return rig;
}

/** Without the key in which the registry keeps its level. */
function usersKeys(rig: Rig): string[] {
  return rig.list('a').map(({ record }) => record!.key);
}

function countAt(rig: Rig, revision: number): number {
  const all = 0 as Revision;
  const bounds = {
    minModRevision: all,
    maxModRevision: all,
    minCreateRevision: all,
    maxCreateRevision: all,
  };
  const select = { countOnly: true, sortBy: 'key', descending: false, ...bounds } as const;
  const result = rig.ask({
    type: 'range',
    start: 'a',
    end: undefined,
    limit: 0,
    keysOnly: false,
    revision: revision as Revision,
    select,
  });
  return responseOf(result, 'count').count;
}

function expiredBy(rig: Rig, act: () => unknown): string[] {
  const { revision } = rig.machine.view;
  act();
  return rig
    .events(revision + 1)
    .flatMap(({ events }) => events)
    .filter(({ cause }) => cause === 'expired')
    .map(({ record }) => record.key);
}

test('[REG-7] of very many due keys a command deletes a few, and each tick more', () => {
  const rig = crowded();
  assert.deepEqual(
    expiredBy(rig, () => rig.put('other', '')),
    Array.from({ length: 16 }, (_, i) => key(i)),
  );
  const { leaderSide } = rig.machine;
  leaderSide.elected(rig.time);
  const ticks = [1, 2, 3].map(() => {
    assert.notEqual(leaderSide.leases.due(rig.time), undefined, 'the leader proposes another');
    return expiredBy(rig, () => rig.tick()).length;
  });
  assert.equal(leaderSide.leases.due(rig.time), undefined);
  assert.deepEqual(ticks, [1024, 1024, DUE - 16 - 2048]);
  assert.deepEqual(usersKeys(rig), ['kept', 'other']);
});

test('[REG-7] a login does not wait for very many due keys', () => {
  const rig = crowded();
  const user = { id: 0, name: 'ann', roles: [], maxSessions: 0, writesPerSecond: 0 };
  const add = (): unknown => rig.do({ type: 'putUser', at: 0 as Revision, user });
  assert.equal(expiredBy(rig, add).length, 16);
});

test('[REG-7] reads leave out keys that are due and not deleted yet', () => {
  const rig = crowded();
  rig.tick();
  assert.ok(rig.stats().keys > DUE / 2, 'many are still there');
  assert.equal(rig.get(key(DUE - 1)), undefined);
  assert.deepEqual(usersKeys(rig), ['kept']);
  assert.equal(countAt(rig, 0), 1);
  // Further pages are read at the revision of the first, while ticks go on.
  const { revision } = rig.machine.view;
  rig.tick();
  assert.deepEqual(
    rig.list('a', revision).map(({ record }) => record!.key),
    ['kept'],
  );
  assert.equal(countAt(rig, revision), 1);
});

test('[REG-7] a command finds none of the keys that it names if they are due', () => {
  const rig = crowded();
  const [put, deleted, persisted, compared] = [1, 2, 3, 4].map((i) => key(DUE - i));
  assert.equal(resultOf(rig.put(put!, 'new'), 'key').view.record?.version, 1);
  assert.equal(resultOf(rig.delete(deleted!), 'key').view.record, undefined);
  assert.equal(resultOf(rig.persist(persisted!), 'key').view.record, undefined);
  const absent = { target: 'version', operator: 'equal', operand: 0 } as const;
  const get = { type: 'get', key: key(DUE - 5) } as const;
  const inner = { type: 'txn', compares: [], success: [get], failure: [] } as const;
  const compares = [{ ...one(compared!), ...absent }];
  const txn: RegistryCommand = { type: 'txn', compares, success: [inner], failure: [] };
  const { succeeded, results } = resultOf(rig.do(txn), 'txn');
  assert.equal(succeeded, true);
  assert.deepEqual(results, [
    {
      type: 'txn',
      succeeded: true,
      results: [{ type: 'get', view: { record: undefined, lock: undefined } }],
    },
  ]);
  assert.ok(rig.stats().keys > DUE / 2);
  assert.equal(textOf(rig.get(put!)), 'new');
});

test('[REG-7] very many due keys that a transaction names take several revisions', () => {
  const rig = crowded();
  rig.do({ type: 'changeLimits', limits: { maxTxnOps: 2000 } });
  const { revision } = rig.machine.view;
  const success = Array.from(
    { length: 2000 },
    (_, i) => ({ type: 'get', key: key(DUE - 1 - i) }) as const,
  );
  rig.do({ type: 'txn', compares: [], success, failure: [] });
  assert.deepEqual(
    rig.events(revision + 1).map(({ events }) => events.length),
    [1024, 992],
  );
});

test('[REG-15] the oldest readable revision shows the same keys on every replica', () => {
  const rig = crowded();
  rig.tick();
  const { revision } = rig.machine.view;
  rig.put('x', '');
  rig.do({ type: 'compact', revision });
  const copy = rig.restored(rig.snapshot());
  assert.equal(copy.list('a', revision).length, rig.list('a', revision).length);
});

test('[REG-15] a key that was a place in a lock queue expires everywhere at once', () => {
  const rig = new Rig();
  const holder = rig.open();
  const token = rig.token('job', holder);
  const place = [...rig.keys()].find((name) => name.startsWith('job'))!;
  rig.raise();
  rig.unlock('job', holder, token);
  rig.put(place, 'of a client', { ttlMs: TTL_MS });
  rig.do({ type: 'compact', revision: rig.machine.view.revision });
  const copy = rig.restored(rig.snapshot());
  for (const each of [rig, copy]) {
    for (let i = 0; i < 20; i++) each.put(key(i), '', { ttlMs: TTL_MS - 1 });
    each.time += TTL_MS;
    each.token('job', holder);
    each.tick();
  }
  assert.ok(copy.snapshot().equals(rig.snapshot()));
});

test('[REG-7] before a command on a range, all keys that are due are deleted', () => {
  const rig = crowded();
  const success = [{ type: 'deleteRange', start: key(2000), end: 't0' }] as const;
  const { results } = resultOf(rig.do({ type: 'txn', compares: [], success, failure: [] }), 'txn');
  assert.deepEqual(results, [{ type: 'deleteRange', deleted: 0 }]);
  assert.equal(rig.stats().keys, 2, 'kept, and the level');
});

test('[REG-7] a lock is free after its lock-delay, although very many keys are due before', () => {
  const rig = new Rig();
  rig.raise();
  const [gone, next] = [rig.open(), rig.open()];
  rig.token('job', gone, { ...EXCLUSIVE, delayMs: TTL_MS });
  rig.do({ type: 'expireSessions', sessions: [gone] });
  for (let i = 0; i < DUE; i++) rig.put(key(i), '', { ttlMs: TTL_MS - 1 });
  assert.equal(rig.lock('job', next, false).type, 'error');
  rig.time += TTL_MS;
  assert.equal(resultOf(rig.lock('job', next, false), 'lock').type, 'lock');
});

test('[REG-15] a replica restored while keys are due goes on like the others', () => {
  const rig = crowded();
  const session = rig.open();
  rig.tick();
  const copy = rig.restored(rig.snapshot());
  for (const each of [rig, copy]) {
    each.put(key(DUE - 1), 'new', { by: session, ephemeral: true });
    each.tick();
    each.close(session);
    each.time += 1;
    each.tick();
  }
  assert.ok(copy.snapshot().equals(rig.snapshot()));
  assert.deepEqual(usersKeys(copy), ['kept']);
});

test('[REG-7] a command may name a deleted key while very many keys are due', () => {
  const rig = crowded();
  rig.delete('kept');
  assert.equal(resultOf(rig.put('kept', '2'), 'key').view.record?.version, 1);
});
