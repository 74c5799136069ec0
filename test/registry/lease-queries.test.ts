/** Queries about sessions: their remaining time, their keys, and very long TTLs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { derivedLease } from '../../src/registry/schema/lease-id.ts';
import {
  decodeCommand,
  decodeLeaseResponse,
  encodeLeaseQuery,
  leaseWith,
  NO_LEASE,
  type LeaseId,
  type QueryResponse,
  type SessionId,
} from '../../src/registry/index.ts';
import { responseOf, bytes, NONE, rejected, resultOf, Rig } from './rig.ts';

const CHOSEN = 'f00dfeedf00dfeed' as LeaseId;
const YEAR_MS = 365 * 86_400_000;

class Leader extends Rig {
  constructor() {
    super();
    this.raise();
    this.machine.leaderSide.elected(0);
    for (const change of this.machine.leaderSide.opening()) this.applyBytes(change);
  }

  /** TTL and time left of each. */
  look(time: number, leases: readonly LeaseId[], how = {}): readonly (readonly number[])[] {
    const query = { type: 'leases', renew: false, areSessions: false, leases } as const;
    const request = encodeLeaseQuery({ ...query, ...how });
    const result = decodeLeaseResponse(this.machine.leaderSide.query(request, time));
    assert.equal(result.type, 'leases');
    return result.type === 'leases' ? result.leases.map((one) => [one.ttlMs, one.remainingMs]) : [];
  }

  choose(lease: LeaseId, ttlMs: number): SessionId {
    const command = { type: 'openLease', lease, ttlMs, label: '', metadata: NONE } as const;
    return resultOf(this.do({ ...command, trapExits: false }), 'session').session;
  }

  due(time: number): unknown {
    const command = this.machine.leaderSide.due(time);
    return command && decodeCommand(command).command;
  }
}

test('[SM-166] a leader reports TTL and time left of leases, and renews on request', () => {
  const rig = new Leader();
  const own = rig.open(5000);
  const session = rig.choose(CHOSEN, 3000);
  const leases = [derivedLease(own, NEWEST_LEVEL), CHOSEN, leaseWith(999), NO_LEASE];
  const gone = [0, 0];
  assert.deepEqual(rig.look(2000.5, leases), [[5000, 3999], [3000, 1999], gone, gone]);
  assert.deepEqual(rig.look(3000, [CHOSEN], { renew: true }), [[3000, 3000]]);
  assert.deepEqual(rig.look(3500, [CHOSEN]), [[3000, 2500]], 'it was renewed');
  // With `areSessions`, session ids work whatever lease ids the sessions have.
  const sessions = [leaseWith(session), leaseWith(own)];
  assert.deepEqual(rig.look(3500, [leaseWith(session), leases[0]!]), [gone, [5000, 2500]]);
  assert.deepEqual(rig.look(3500, sessions, { areSessions: true })[0], [3000, 2500]);
  assert.deepEqual(rig.due(6000), { type: 'expireSessions', sessions: [session, own] });
  assert.deepEqual(rig.look(6000, leases, { renew: true }), [gone, gone, gone, gone]);
});

function ask(rig: Rig, session: number, more = {}): QueryResponse {
  const query = { type: 'session', lease: NO_LEASE, after: '', limit: 0 } as const;
  return rig.ask({ ...query, session: session as SessionId, ...more });
}

test('[SM-167] the keys of a session are listed in order, without places in lock queues', () => {
  const rig = new Leader();
  const session = rig.choose(CHOSEN, 3000);
  for (const key of ['b', 'c', 'a']) rig.put(key, '', { ephemeral: true, by: session });
  rig.put('other', '', { by: session });
  rig.token('lock', session);
  const whole = responseOf(ask(rig, session), 'session');
  assert.deepEqual([whole.names, whole.more, whole.lease], [['a', 'b', 'c'], false, CHOSEN]);
  assert.deepEqual([whole.session.id, whole.session.ttlMs, whole.session.keys], [session, 3000, 4]);
  assert.deepEqual(responseOf(ask(rig, 0, { lease: CHOSEN }), 'session'), whole);
  const page = responseOf(ask(rig, session, { after: 'a', limit: 1 }), 'session');
  assert.deepEqual([page.names, page.more], [['b'], true]);
  assert.match(
    rejected(ask(rig, 0, { lease: leaseWith(77) }), 'session-expired'),
    /a session with lease 0{14}4d/,
  );
  rejected(ask(rig, 77), 'session-expired');
});

test('[SM-167] a session of very many keys is listed in pages, each key once', () => {
  const rig = new Leader();
  const session = rig.open();
  const names: string[] = [];
  for (let i = 0; i < 20_000; i++) {
    // Every order occurs: neither upwards nor downwards only.
    const key = `k${((i * 7919) % 20_000).toString().padStart(5, '0')}`;
    names.push(key);
    rig.put(key, '', { ephemeral: true, by: session });
  }
  const found: string[] = [];
  for (let pages = 1; ; pages++) {
    const page = responseOf(ask(rig, session, { after: found.at(-1) ?? '' }), 'session');
    found.push(...page.names);
    if (page.more) continue;
    assert.ok(pages >= 3 && pages < 10, `${pages} pages`);
    break;
  }
  assert.deepEqual(found, names.toSorted());
});

test('[SM-168] a session with a chosen lease id may live for years, and ends in time', () => {
  const rig = new Leader();
  const ttlMs = 9 * YEAR_MS;
  const about = { ttlMs, label: '', metadata: NONE, trapExits: false };
  const plain = rig.do({ type: 'openSession', ...about });
  assert.match(rejected(plain, 'invalid-argument'), /to 86400000 \(maxSessionTtlMs\)/);
  const longer = { ...about, ttlMs: 11 * YEAR_MS };
  const tooLong = rig.do({ type: 'openLease', lease: CHOSEN, ...longer });
  assert.match(rejected(tooLong, 'invalid-argument'), /to 316224000000 \(maxTtlMs\)/);
  rig.time = 5000.25;
  const session = rig.choose(CHOSEN, ttlMs);
  rig.put('k', 'v', { ephemeral: true, by: session });
  const copy = rig.restored(rig.snapshot());
  assert.equal(responseOf(ask(copy, session), 'session').session.ttlMs, ttlMs);
  const [[ttl, left] = []] = rig.look(2 * YEAR_MS, [CHOSEN]);
  assert.deepEqual([ttl, left], [ttlMs, 5000 + 7 * YEAR_MS]);
  rig.look(2 * YEAR_MS, [CHOSEN], { renew: true });
  assert.notEqual(
    (rig.due(11 * YEAR_MS - 1) as { type: string } | undefined)?.type,
    'expireSessions',
  );
  rig.time = 11 * YEAR_MS;
  assert.deepEqual(rig.due(rig.time), { type: 'expireSessions', sessions: [session] });
  rig.do({ type: 'expireSessions', sessions: [session] });
  assert.equal(rig.get('k'), undefined);
});

test('[SM-169] thousands of keys that transactions put for a session end with it', () => {
  const rig = new Leader();
  const [first, second] = [rig.open(), rig.choose(CHOSEN, 5000)];
  const lease = derivedLease(first, NEWEST_LEVEL);
  for (let i = 0; i < 3000; i += 500) {
    const success = Array.from({ length: 500 }, (_, at) => {
      const fields = { key: `k${i + at}`, value: bytes('v'), ttlMs: 0, isSession: false };
      return { type: 'leasePut', ...fields, lease: at % 2 === 0 ? lease : CHOSEN } as const;
    });
    resultOf(rig.do({ type: 'txn', compares: [], success, failure: [] }), 'txn');
  }
  const before = rig.machine.view.revision;
  rig.do({ type: 'expireSessions', sessions: [second] });
  assert.equal(rig.machine.view.revision, before + 1);
  const [last] = rig.events(before + 1);
  assert.equal(last?.events.length, 1500);
  assert.ok(last?.events.every(({ cause }) => cause === 'sessionEnded'));
  assert.equal(responseOf(ask(rig, first), 'session').session.keys, 1500);
});
