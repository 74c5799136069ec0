/** The hold that a survivor adds to its state, and what the recovered cluster admits meanwhile. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { encodeCommand, JOBS, SnapshotImage } from '../../src/registry/index.ts';
import type { LockTerms, RegistryCommand, SessionId } from '../../src/registry/index.ts';
import { encodeBatch } from '../../src/registry/schema/index.ts';
import { keys, RightsRig } from './rights-rig.ts';
import { bytes, NONE, rejected, resultOf, Rig } from './rig.ts';

const RAISE = 10_000_000;
const HOUR_MS = 3_600_000;
const EXCLUSIVE: LockTerms = { mode: 'exclusive', permits: 0, limit: 0, delayMs: 0 };
const PUT = { type: 'put', key: 'k', value: NONE, ttlMs: 0, ephemeral: false } as const;
const LOCK = { type: 'lock', name: 'new', wait: true, metadata: NONE, terms: EXCLUSIVE } as const;

function cluster(level = NEWEST_LEVEL): Rig {
  const rig = new Rig();
  rig.raise({ level });
  return rig;
}

function recovered(rig: Rig, isFinal = false): Rig {
  rig.machine.beginHold(0, isFinal);
  const image = new SnapshotImage();
  image.push(rig.snapshot());
  image.finish();
  const successor = rig.restored(Buffer.concat([...image.seed(rig.index, RAISE).chunks()]));
  successor.index += RAISE;
  return successor;
}

function after(rig: Rig, ms: number): Rig {
  rig.time += ms;
  rig.tick();
  return rig;
}

function encoded(command: RegistryCommand): Uint8Array {
  const header = { session: 1 as SessionId, sequence: 0, acknowledged: 0, node: '' };
  return encodeCommand(header, command);
}

/** The code with which the leader keeps a command out of the log. */
function rejectionOf(rig: Rig, command: RegistryCommand = LOCK): string | undefined {
  return rig.machine.leaderSide.reject(encoded(command))?.code;
}

function sync(count: number): RegistryCommand {
  const request = { type: 'sync', ended: [], wants: [{ queue: 'mail', count }] };
  return { type: 'machine', machine: JOBS, needs: 1, body: bytes(JSON.stringify(request)) };
}

function assertHoldsFor(rig: Rig, ms: number): void {
  assert.equal(rejectionOf(after(rig, ms - 1)), 'overloaded');
  assert.equal(rejectionOf(after(rig, 1)), undefined);
}

for (const level of [4, 5, NEWEST_LEVEL]) {
  void test(`[REPLICA-140] at level ${level} the hold rejects grants, and nothing else`, () => {
    const rig = recovered(cluster(level));
    assert.equal(rejectionOf(rig, { ...LOCK, wait: false }), 'locked');
    assert.equal(rejectionOf(rig, { ...PUT, lock: true }), 'locked');
    assert.equal(rejectionOf(rig, { ...PUT, lock: false }), undefined);
    assert.equal(rejectionOf(rig, sync(10)), 'overloaded');
    assert.equal(rejectionOf(rig, sync(0)), undefined);
    const batch = encodeBatch([encoded({ ...PUT, lock: false }), encoded(LOCK)]);
    assert.equal(rig.machine.leaderSide.reject(batch)?.fields?.reason, 'recovering');
    assertHoldsFor(rig.restored(rig.snapshot()), 15_000);
  });

  void test(`[REPLICA-141] at level ${level} known locks stay for their sessions' TTLs`, () => {
    const old = cluster(level);
    const terms = {
      delayed: { ...EXCLUSIVE, delayMs: 5_000 },
      shared: { ...EXCLUSIVE, mode: 'shared' },
      permits: { ...EXCLUSIVE, mode: 'semaphore', permits: 2, limit: 2 },
    } as const;
    const [slow, quick] = [old.open(HOUR_MS), old.open()];
    for (const [name, own] of Object.entries(terms)) old.token(name, slow, own);
    old.token('brief', quick);
    // The lost writes may have passed this lock on to its waiter.
    old.token('passed', quick);
    const lastToken = old.token('passed', slow);
    // A second recovery keeps what the first has added.
    const rig = after(recovered(recovered(old)), HOUR_MS - 1);
    const session = rig.open();
    const take = (name: string, own: LockTerms = EXCLUSIVE) => rig.lock(name, session, false, own);
    assert.ok(resultOf(take('brief'), 'lock').token > lastToken);
    for (const name of ['delayed', 'shared', 'passed']) rejected(take(name), 'locked');
    rejected(take('permits', terms.permits), 'locked');
    after(rig, 1);
    for (const name of ['shared', 'passed']) resultOf(take(name), 'lock');
    resultOf(take('permits', terms.permits), 'lock');
    rejected(take('delayed'), 'locked');
    after(rig, 5_000);
    resultOf(take('delayed'), 'lock');
  });
}

/** Returns a cluster in which each lock has a session with the given TTL. */
function holding(ttls: Record<string, number>, terms = EXCLUSIVE): Rig {
  const rig = cluster();
  for (const [name, ttlMs] of Object.entries(ttls)) rig.token(name, rig.open(ttlMs), terms);
  return rig;
}

function assertTakenFor(rig: Rig, name: string, ms: number): void {
  const take = () => rig.lock(name, rig.open(), false, EXCLUSIVE);
  after(rig, ms - 1);
  rejected(take(), 'locked');
  after(rig, 1);
  resultOf(take(), 'lock');
}

void test('[AUTO-7] after a final backup, only the held locks wait, for their whole TTL', () => {
  const rig = recovered(holding({ usual: 15_000 }), true);
  assert.equal(rejectionOf(rig), undefined);
  assertTakenFor(rig, 'usual', 15_000);
});

void test('[REPLICA-143] ephemeral keys expire in the new cluster, within the hold', () => {
  const old = cluster();
  old.put('brief', 'a', { ephemeral: true, by: old.open(5_000) });
  old.put('long', 'b', { ephemeral: true, by: old.open(HOUR_MS) });
  const rig = recovered(old);
  const keysAfter = (ms: number) =>
    after(rig, ms)
      .list('a')
      .map(({ record }) => record?.key);
  assert.deepEqual(keysAfter(4_999), ['brief', 'long']);
  assert.deepEqual(keysAfter(1), ['long']);
  assert.deepEqual(keysAfter(10_000), []);
});

void test('[REPLICA-140] the hold lasts for the longest TTL of up to a minute', () => {
  const old = cluster();
  for (const ttlMs of [5_000, 40_000, HOUR_MS]) old.open(ttlMs);
  assertHoldsFor(recovered(old), 40_000);
});

void test('[REPLICA-140] a survivor without data holds for a minute', () => {
  const rig = recovered(new Rig());
  rig.time = 0;
  rig.raise();
  assertHoldsFor(rig, 60_000);
});

void test('[REPLICA-140] a second recovery does not shorten the hold', () => {
  const old = cluster();
  old.open(60_000);
  assertHoldsFor(recovered(after(recovered(old), 10_000)), 50_000);
});

void test('[REPLICA-141] a user who may take a lock may remove an entry that was kept', () => {
  const old = new RightsRig();
  const holder = old.open(HOUR_MS);
  const tokens = {
    'a/plain': old.token('a/plain', holder),
    'a/delayed': old.token('a/delayed', holder, { ...EXCLUSIVE, delayMs: 5_000 }),
    other: old.token('other', holder),
  };
  const login = old.userWith('ada', [keys(['lock'], 'a/', 'a0')]);
  old.closed();
  const outcomes = (rig: Rig) =>
    Object.entries(tokens).map(([name, token]) => {
      const result = rig.do({ type: 'breakLock', name, token, reason: '' }, { login });
      return result.type === 'error' ? result.code : result.type;
    });
  assert.deepEqual(outcomes(old), ['denied', 'denied', 'denied']);
  assert.deepEqual(outcomes(recovered(old)), ['done', 'denied', 'denied']);
});

async function joined(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const all = [];
  for await (const chunk of chunks) all.push(Buffer.from(chunk));
  return Buffer.concat(all);
}

void test('[REPLICA-144] a seed that is made in place equals that of a copy', async () => {
  const rig = cluster();
  for (const length of [1, 100, 100_000]) rig.put(`k${length}`, 'x'.repeat(length));
  rig.token('lock', rig.open(HOUR_MS));
  const { machine } = rig;
  machine.beginHold();
  const ofCopy = await joined(await machine.beginAt(RAISE, machine.snapshot()));
  assert.ok(ofCopy.equals(await joined(machine.intoSeed(RAISE))));
});

test('[SERVICE-32] the hold begins after the downtime, whatever the clock shows', () => {
  const origin = 1_800_000_000_000;
  for (const downMs of [3_600_000, -3_600_000]) {
    const rig = after(cluster(), 1_000);
    rig.machine.dates.note({ from: 0, origin });
    const { time, holdMs } = rig.machine.beginHold(origin + rig.time + downMs);
    assert.equal(time, rig.time + Math.max(0, downMs));
    assert.equal(rig.machine.hasOverdueAt(time + holdMs - 1), false);
    assert.equal(rig.machine.hasOverdueAt(time + holdMs), true);
  }
});
