import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RegistryCommand, RegistryResult, SessionId } from '../../src/registry/index.ts';
import { responseOf, bytes, NONE, rejected, resultOf, Rig, textOf } from './rig.ts';

const LIMITS = { minSessionTtlMs: 100, maxSessionTtlMs: 1000, maxSessions: 3, maxLabelBytes: 4 };

function numbered(
  rig: Rig,
  session: SessionId,
  sequence: number,
  acknowledged: number,
  text = `v${sequence}`,
): RegistryResult {
  const value = bytes(text);
  const command: RegistryCommand = {
    type: 'put',
    key: `k${sequence}`,
    value,
    ttlMs: 0,
    ephemeral: false,
    lock: false,
  };
  return rig.do(command, { session, sequence, acknowledged });
}

test('[SESS-1] a session is named by the log index that opened it', () => {
  const rig = new Rig();
  rig.put('a', '');
  const session = rig.open(5000);
  assert.equal(session, 2);
  const { sessions } = responseOf(rig.ask({ type: 'sessions', after: 0, limit: 0 }), 'sessions');
  assert.deepEqual(sessions, [
    { id: 2, ttlMs: 5000, label: 'l', metadata: NONE, openedAt: 1000, trapExits: false, keys: 0 },
  ]);
});

test('[SESS-1] a session keeps what it was opened with, also through a snapshot', () => {
  const rig = new Rig();
  const given = { ttlMs: 5000, label: 'label', metadata: bytes('metadata'), trapExits: true };
  rig.do({ type: 'openSession', ...given });
  for (const replica of [rig, rig.restored(rig.snapshot())]) {
    const listed = responseOf(replica.ask({ type: 'sessions', after: 0, limit: 0 }), 'sessions');
    assert.deepEqual(listed.sessions, [{ id: 1, ...given, openedAt: 1000, keys: 0 }]);
  }
});

test('[SESS-5] numbers that arrive in reverse order all keep their results', () => {
  const rig = new Rig();
  const session = rig.open();
  const sendAll = () => Array.from({ length: 40 }, (_, i) => numbered(rig, session, 40 - i, 0));
  assert.deepEqual(sendAll(), sendAll());
});

test('[SESS-1] [SESS-16] TTL, label, metadata and number of sessions have limits', () => {
  const rig = new Rig(LIMITS);
  const open = (ttlMs: number, label = '', metadata = NONE) =>
    rig.do({ type: 'openSession', ttlMs, label, metadata, trapExits: false });
  for (const ttlMs of [99, 1001, NaN, -1, 0, 100.5]) {
    assert.match(rejected(open(ttlMs), 'invalid-argument'), /from 100 .* to 1000 /);
  }
  assert.match(rejected(open(100, 'label'), 'too-large'), /label of 5 bytes/);
  assert.match(rejected(open(100, '', bytes('12345')), 'too-large'), /metadata of 5 bytes/);
  for (let i = 0; i < 3; i++) resultOf(open(1000), 'session');
  assert.match(rejected(open(1000), 'overloaded'), /3 sessions are open \(maxSessions\)/);
});

test('[SESS-2] closing deletes all a session owns in one revision, in key order, once', () => {
  const rig = new Rig();
  const session = rig.open();
  rig.put('z', '', { ephemeral: true, by: session });
  rig.token('m', session);
  rig.put('a', '', { ephemeral: true, by: session });
  rig.put('kept', '', { by: session });
  const { revision } = resultOf(rig.close(session), 'done');
  const [last] = rig.events(revision);
  assert.deepEqual(
    last!.events.map(({ record, cause }) => [record.key, cause]),
    [
      ['a', 'sessionEnded'],
      [`m/${'0'.repeat(15)}1`, 'sessionEnded'],
      ['z', 'sessionEnded'],
    ],
  );
  rejected(rig.close(session), 'session-expired');
  assert.equal(rig.machine.view.revision, revision);
  assert.deepEqual(rig.keys(), ['kept']);
});

test('[SESS-3] expiring ends those still open in one revision, and passes over the others', () => {
  const rig = new Rig();
  const [one, two, three] = [rig.open(), rig.open(), rig.open()];
  rig.put('b', '', { ephemeral: true, by: one });
  rig.put('a', '', { ephemeral: true, by: two });
  rig.put('c', '', { ephemeral: true, by: three });
  const sessions = [two, 77 as SessionId, one, two];
  resultOf(rig.do({ type: 'expireSessions', sessions }), 'done');
  const last = rig.events(rig.machine.view.revision);
  assert.deepEqual(
    last[0]!.events.map(({ record }) => record.key),
    ['b', 'a'],
  );
  assert.deepEqual(rig.keys(), ['c']);
  const { revision } = rig.machine.view;
  rig.do({ type: 'expireSessions', sessions });
  assert.equal(rig.machine.view.revision, revision);
});

test('[SESS-4] commands for a session that is not open are rejected', () => {
  const rig = new Rig();
  const session = rig.open();
  rig.close(session);
  const results = [
    rig.put('k', 'v', { by: session }),
    rig.lock('k', session),
    rig.delete('k', session),
    rig.put('k', 'v', { by: 99 as SessionId }),
  ];
  for (const result of results) rejected(result, 'session-expired');
  assert.equal(rig.machine.view.revision, 0);
});

test('[SESS-5] a retry gets the first result again and is applied once', () => {
  const rig = new Rig();
  const session = rig.open();
  const first = numbered(rig, session, 1, 0);
  rig.put('k1', 'overwritten');
  assert.deepEqual(numbered(rig, session, 1, 0), first);
  assert.equal(textOf(rig.get('k1')), 'overwritten');
  // A rejection is cached too: a retry gets it again, though the command would succeed by now.
  const holder = rig.open();
  const token = rig.token('k2', holder);
  const rejection = numbered(rig, session, 2, 0);
  rejected(rejection, 'locked');
  rig.unlock('k2', holder, token);
  assert.deepEqual(numbered(rig, session, 2, 0), rejection);
});

test("[SESS-5] numbers may arrive out of order, and two sessions' numbers are apart", () => {
  const rig = new Rig();
  const [one, two] = [rig.open(), rig.open()];
  const third = numbered(rig, one, 3, 0);
  const first = numbered(rig, one, 1, 0);
  assert.equal(textOf(rig.get('k1')), 'v1');
  assert.deepEqual(numbered(rig, one, 3, 0), third);
  assert.deepEqual(numbered(rig, one, 1, 0), first);
  assert.notDeepEqual(numbered(rig, two, 3, 0, 'other'), third);
  assert.equal(textOf(rig.get('k3')), 'other');
});

test('[SESS-6] an acknowledged result is removed, and another retry is rejected', () => {
  const rig = new Rig();
  const session = rig.open();
  for (let sequence = 1; sequence <= 20; sequence++) numbered(rig, session, sequence, 0);
  numbered(rig, session, 21, 15);
  assert.match(rejected(numbered(rig, session, 15, 0), 'sequence-too-old'), /all up to 15 are/);
  resultOf(numbered(rig, session, 16, 0), 'key');
  assert.equal(rig.get('k15')!.version, 1);
  numbered(rig, session, 10_000, 9_999);
  rejected(numbered(rig, session, 21, 0), 'sequence-too-old');
  assert.match(
    rejected(numbered(rig, session, 10_001, 10_001), 'invalid-argument'),
    /must be below/,
  );
  const without = rig.do({ type: 'tick' }, { sequence: 1 });
  assert.match(rejected(without, 'invalid-argument'), /needs a session/);
});

test('[SESS-7] a command beyond the window is rejected as overloaded', () => {
  const rig = new Rig({ maxWindow: 10 });
  const session = rig.open();
  for (let sequence = 1; sequence <= 10; sequence++) {
    resultOf(numbered(rig, session, sequence, 0), 'key');
  }
  assert.match(rejected(numbered(rig, session, 11, 0), 'overloaded'), /maxWindow/);
  assert.equal(rig.get('k11'), undefined);
  resultOf(numbered(rig, session, 11, 1), 'key');
});

test('[SESS-7] large results fill the window by their bytes', () => {
  const rig = new Rig({ maxWindowBytes: 3000 });
  const session = rig.open();
  const large = 'x'.repeat(2000);
  resultOf(numbered(rig, session, 1, 0, large), 'key');
  resultOf(numbered(rig, session, 2, 0, large), 'key');
  assert.match(rejected(numbered(rig, session, 3, 0), 'overloaded'), /maxWindowBytes/);
  resultOf(numbered(rig, session, 3, 1), 'key');
  resultOf(numbered(rig, session, 4, 3), 'key');
});

test('[SESS-8] a restored replica still knows the results for retries', () => {
  const rig = new Rig({ maxWindow: 10 });
  const session = rig.open();
  for (let sequence = 1; sequence <= 9; sequence++) numbered(rig, session, sequence, 0);
  const ninth = numbered(rig, session, 9, 4);
  rig.put('k9', 'overwritten');
  const copy = rig.restored(rig.snapshot());
  assert.deepEqual(numbered(copy, session, 9, 4), ninth);
  assert.equal(textOf(copy.get('k9')), 'overwritten');
  rejected(numbered(copy, session, 4, 0), 'sequence-too-old');
  rejected(numbered(copy, session, 15, 0), 'overloaded');
  resultOf(numbered(copy, session, 14, 0), 'key');
});
