/** Quotas of keys and bytes under a prefix, and of the sessions of a user. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  encodeCommand,
  type RegistryCommand,
  type RegistryResult,
  type SessionId,
  type TxnOp,
} from '../../src/registry/index.ts';
import { anyLog } from './generate.ts';
import { anyRightsCommand } from './rights-generate.ts';
import { idOf, RightsRig } from './rights-rig.ts';
import { bytes, NONE, rejected, restore, resultOf, type Rig } from './rig.ts';

const NOBODY = 0 as SessionId;
const HEADER = { session: NOBODY, sequence: 0, acknowledged: 0, node: 'a' };

type Tallies = Record<string, readonly [keys: number, bytes: number]>;

function talliesOf({ machine }: Rig): Tallies {
  return Object.fromEntries(
    machine.view.use.quotas
      .all()
      .map(({ quota, keys, bytes: size }) => [quota.prefix, [keys, size]]),
  );
}

/** Counts the stored keys. */
function recount(rig: Rig): Tallies {
  const records = rig.list('\x01').map(({ record }) => record!);
  return Object.fromEntries(
    rig.machine.view.use.quotas.all().map(({ quota: { prefix } }) => {
      const under = records.filter(({ key }) => key.startsWith(prefix));
      const size = under.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      return [prefix, [under.length, size]];
    }),
  );
}

function copyOf(rig: RightsRig): RightsRig {
  const copy = new RightsRig();
  restore(copy.machine, [rig.snapshot()]);
  copy.index = rig.index;
  copy.time = rig.time;
  return copy;
}

function put(key: string, text: string): TxnOp {
  return { type: 'put', key, value: bytes(text), ttlMs: 0, ephemeral: false };
}

function txn(rig: Rig, ...success: readonly TxnOp[]): RegistryResult {
  return rig.do({ type: 'txn', compares: [], success, failure: [] });
}

function isAbove(most: number, now: number, then: number): boolean {
  return most > 0 && now > most && now > then;
}

/** Whether a quota is exceeded, and by more than before. */
function isWorse(rig: Rig, before: Tallies): boolean {
  return rig.machine.view.use.quotas.all().some(({ quota, keys, bytes: size }) => {
    const [keysBefore, bytesBefore] = before[quota.prefix]!;
    return isAbove(quota.maxKeys, keys, keysBefore) || isAbove(quota.maxBytes, size, bytesBefore);
  });
}

/** Whether the rejected command really exceeds a quota, on a copy whose quotas only count. */
function isTooMuch(rig: RightsRig, command: RegistryCommand, session: SessionId): boolean {
  const copy = copyOf(rig);
  const limited = copy.machine.view.use.quotas.all().map(({ quota }) => quota);
  for (const { prefix } of limited) idOf(copy.quota(prefix, Number.MAX_SAFE_INTEGER));
  const before = talliesOf(copy);
  copy.do(command, { session });
  for (const { prefix, maxKeys, maxBytes } of limited) idOf(copy.quota(prefix, maxKeys, maxBytes));
  return isWorse(copy, before);
}

test('[SM-133] [SM-134] [SM-135] random commands keep to quotas that count all keys', async () => {
  const quotas = anyRightsCommand.filter(({ type }) => type === 'putQuota');
  const changes = fc.array(quotas, { minLength: 1, maxLength: 8 });
  let rejections = 0;
  await fc.assert(
    fc.property(anyLog(60), changes, (log, some) => {
      let rig = new RightsRig();
      for (const [at, { header, command, advanceMs }] of log.entries()) {
        // The sessions of the log keep their ids.
        const { index } = rig;
        if (at % 8 === 4) rig.do(some[(at >> 3) % some.length]!);
        if (at % 20 === 19) rig = copyOf(rig);
        rig.time += advanceMs;
        rig.tick();
        rig.index = index;
        const before = talliesOf(rig);
        const result = rig.do(command, { session: header.session });
        assert.deepEqual(talliesOf(rig), recount(rig));
        assert.ok(!isWorse(rig, before));
        if (result.type !== 'error' || result.code !== 'state-full') continue;
        assert.ok(isTooMuch(rig, command, header.session));
        rejections++;
      }
    }),
    { numRuns: 250 },
  );
  assert.ok(rejections > 10, `${rejections} refusals`);
});

test('[SM-133] a quota rejects what grows beyond it, and says how to go on', () => {
  const rig = new RightsRig();
  idOf(rig.quota('team/', 2));
  rig.put('team/a', '1');
  rig.put('team/b', '1');
  rig.put('teams', '1');
  const text = rejected(rig.put('team/c', '1'), 'state-full');
  assert.match(text, /"team\/" would be 3, and their quota is 2: delete some, .*holdfast quota/);
  resultOf(rig.put('team/a', 'longer'), 'key');
  idOf(rig.quota('team/', 1, 12));
  resultOf(rig.put('team/a', 'short'), 'key');
  rejected(rig.put('team/a', 'longer'), 'state-full');
  resultOf(rig.delete('team/b'), 'key');
  assert.match(rejected(rig.put('team/a', 'longer!'), 'state-full'), /take 13 bytes.* is 12/);
  idOf(rig.quota('team/', 0));
  resultOf(rig.put('team/c', '1'), 'key');
  assert.deepEqual(rig.machine.view.use.quotas.all(), []);
  rejected(rig.quota('team/', 0), 'not-found');
  rejected(rig.quota('\0s', 1), 'invalid-key');
});

test('[SM-134] what a transaction changes counts together', () => {
  const rig = new RightsRig();
  idOf(rig.quota('a/', 2));
  idOf(rig.quota('a/b', 1));
  rig.put('a/1', '1');
  rig.put('a/b1', '1');
  rejected(txn(rig, put('a/2', '1')), 'state-full');
  rejected(txn(rig, put('a/b2', '1'), { type: 'delete', key: 'a/1' }), 'state-full');
  resultOf(txn(rig, put('a/b2', '1'), { type: 'delete', key: 'a/b1' }), 'txn');
  resultOf(txn(rig, { type: 'deleteRange', start: 'a/1', end: 'a/2' }, put('a/2', '')), 'txn');
  rejected(txn(rig, { type: 'increment', key: 'a/3', by: 1 }), 'state-full');
  const nested = { type: 'txn', compares: [], success: [put('a/4', '')], failure: [] } as const;
  rejected(txn(rig, nested), 'state-full');
  assert.deepEqual(talliesOf(rig), { 'a/': [2, 8], 'a/b': [1, 5] });
});

test('[SM-135] a new quota counts many keys in steps, also where they are still packed', () => {
  const rig = new RightsRig();
  for (let i = 0; i < 2_000; i++) rig.put(`k/${i}`, 'x');
  rig.put('l', 'x');
  const command = encodeCommand(HEADER, {
    type: 'putQuota',
    at: 0 as never,
    quota: { prefix: 'k/', maxKeys: 2_000, maxBytes: 0 },
  });
  for (const one of [rig, copyOf(rig)]) {
    const context = { index: one.index + 1, term: 1, time: one.time };
    const applied = one.machine.applyInSteps(command, context, true);
    assert.ok(!(applied instanceof Uint8Array));
    let steps = 1;
    while (applied.next().done !== true) steps++;
    assert.ok(steps > 10, `${steps} steps`);
    one.index++;
    assert.deepEqual(talliesOf(one), recount(one));
    rejected(one.put('k/more', ''), 'state-full');
  }
});

test('[SM-136] a user has only so many sessions', () => {
  const rig = new RightsRig();
  const user = idOf(rig.putUser({ name: 'ann', maxSessions: 2 }));
  const [login, other] = [idOf(rig.putLogin({ user })), rig.userWith('bob', [])];
  const open = (by: number, one: Rig = rig): RegistryResult => {
    const command = { type: 'openSession', ttlMs: 1e4, label: '', metadata: NONE } as const;
    return one.do({ ...command, trapExits: false }, { login: by });
  };
  const { session } = resultOf(open(login), 'session');
  resultOf(open(login), 'session');
  assert.match(rejected(open(login), 'overloaded'), /"ann" has 2 .* `holdfast user limit`/);
  resultOf(open(other), 'session');
  const copy = copyOf(rig);
  rejected(open(login, copy), 'overloaded');
  resultOf(copy.close(session), 'done');
  resultOf(open(login, copy), 'session');
});
