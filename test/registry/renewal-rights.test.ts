/** Which users may renew a session, and see its remaining time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { levelFor } from '../../src/base/index.ts';
import {
  decodeLeaseResponse,
  decodeResult,
  encodeLeaseQuery,
  type LeaseResponse,
  type LeaseQuery,
  type SessionId,
} from '../../src/registry/index.ts';
import { withLeaseLogin } from '../../src/registry/schema/codec/lease.ts';
import { derivedLease, leaseWith } from '../../src/registry/schema/lease-id.ts';
import { idOf, RightsRig } from './rights-rig.ts';
import { NONE, rejected, resultOf } from './rig.ts';

const OPEN = { type: 'openSession', label: '', metadata: NONE, trapExits: false } as const;

class LeadingRig extends RightsRig {
  constructor() {
    super();
    this.machine.leaderSide.elected(this.time);
    this.closed();
  }

  openedBy(login: number): SessionId {
    return resultOf(this.do({ ...OPEN, ttlMs: 10_000 }, { login }), 'session').session;
  }

  bytesFor(login: number, query: LeaseQuery): Uint8Array {
    const request = withLeaseLogin(login, encodeLeaseQuery(query));
    return this.machine.leaderSide.query(request, this.time);
  }

  responseTo(login: number, query: LeaseQuery): LeaseResponse {
    return decodeLeaseResponse(this.bytesFor(login, query));
  }
}

test('[SM-150] a session is renewed for its user and for operators', () => {
  const rig = new LeadingRig();
  const [ann, bob] = [rig.userWith('ann', []), rig.userWith('bob', [])];
  const operator = rig.userWith('operator', [], ['operate']);
  const sessions = [rig.openedBy(ann), rig.openedBy(bob)];
  const renewed = (login: number): unknown =>
    rig.responseTo(login, { type: 'keepAlive', sessions });
  assert.deepEqual(renewed(ann), { type: 'keepAlive', ttlMs: [10_000, 0] });
  assert.deepEqual(renewed(bob), { type: 'keepAlive', ttlMs: [0, 10_000] });
  for (const login of [operator, 1]) {
    assert.deepEqual(renewed(login), { type: 'keepAlive', ttlMs: [10_000, 10_000] });
  }
});

test('[SM-150] a removed user renews nothing, so the sessions end', () => {
  const rig = new LeadingRig();
  const ann = rig.userWith('ann', []);
  const sessions = [rig.openedBy(ann)];
  const { at } = rig.rights;
  idOf(rig.do({ type: 'dropUser', at, id: rig.rights.userOf(ann)! }));
  for (const login of [ann, 0]) {
    rejected(decodeResult(rig.bytesFor(login, { type: 'keepAlive', sessions })), 'not-logged-in');
  }
  const { leaderSide } = rig.machine;
  assert.equal(leaderSide.leases.remainingMs(sessions[0]!), 10_000);
});

test('[SM-150] who may see sessions sees how long they have left, but does not renew them', () => {
  const rig = new LeadingRig();
  const session = rig.openedBy(rig.userWith('ann', []));
  const outsider = rig.userWith('bob', []);
  const viewer = rig.userWith('viewer', [], ['sessions']);
  const look = (login: number, renew: boolean, areSessions = true): number => {
    const leases = [
      areSessions ? leaseWith(session) : derivedLease(session, levelFor('leaseIdSpace')),
    ];
    const result = rig.responseTo(login, { type: 'leases', renew, areSessions, leases });
    return result.type === 'leases' ? result.leases[0]!.ttlMs : -1;
  };
  assert.deepEqual([look(viewer, false), look(viewer, true)], [10_000, 0]);
  assert.deepEqual([look(outsider, false), look(outsider, true)], [0, 0]);
  assert.equal(look(outsider, false, false), 0, 'no key tells of it as a lease');
});
