/** The policy of a cluster of identical replicas. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { plan, type Candidate } from '../../src/node/autopilot/plan.ts';
import type { NodeId } from '../../src/raft/index.ts';

const HOUR = 3_600_000;
const POLICY = { voters: 3, voteDelayMs: 60_000 };

/** Voters begin with v, standbys with s, and the others are spares. */
function replica(id: string, more: Partial<Candidate> = {}): Candidate {
  const role = id[0] === 'v' ? 'voter' : id[0] === 's' ? 'standby' : 'spare';
  const isFilled = role !== 'spare' && !['quiet', 'dead', 'replaced'].includes(more.state ?? '');
  const old = { uptimeMs: HOUR, readyMs: HOUR };
  return { id: id as NodeId, address: id, zone: '', role, state: 'up', isFilled, ...old, ...more };
}

/** Voters, standbys and pending replicas. */
function planned(...replicas: (string | Candidate)[]): string {
  const all = replicas.map((one) => (typeof one === 'string' ? replica(one) : one));
  const { voters, standbys, pending } = plan(all, POLICY);
  return [voters, standbys, pending].map((ids) => ids.toSorted().join()).join(' | ');
}

const responds = ({ state }: Pick<Candidate, 'state'>) => ['up', 'leaving', 'late'].includes(state);
const leaving = (id: string) => replica(id, { state: 'leaving' });
const fresh = (id: string, uptimeMs = 1_000) => replica(id, { uptimeMs, readyMs: 0 });

test('[REPLICA-2] there are voters, one standby, and spares', () => {
  assert.equal(planned('v1', 'v2', 'v3', 's1', 'p1'), 'v1,v2,v3 | s1 | ');
  assert.equal(planned('v1', 'p1', 'p2', 'p3', 'p4'), 'v1 | p1,p2,p3 | p1,p2,p3');
  const inZone = (id: string, zone: string) => replica(id, { zone });
  const crowded = [inZone('v1', 'x'), inZone('v2', 'x'), inZone('v3', 'y')];
  assert.equal(planned(...crowded, inZone('s1', 'z')), 's1,v1,v3 | v2 | s1');
  assert.equal(
    planned(
      ...crowded.slice(0, 2),
      replica('v3', { state: 'quiet', zone: 'y' }),
      inZone('s1', 'z'),
    ),
    'v1,v2,v3 | s1 | v3',
  );
});

test('[REPLICA-3] two replicas of a deploy hold the data before it goes on', () => {
  const old = ['v1', 'v2', 'v3', 's1'];
  assert.equal(
    planned(...old, fresh('p1'), fresh('p2'), fresh('p3')),
    'v1,v2,v3 | p1,p2,s1 | p1,p2',
  );
  const first = replica('s2', { uptimeMs: 9_000, readyMs: 8_000 });
  assert.equal(planned('v1', 'v2', 'v3', first, fresh('p1')), 'v1,v2,v3 | p1,s2 | p1');
  assert.equal(
    planned(...old, replica('s2', { uptimeMs: 70_000, readyMs: 65_000 })),
    'v1,v2,v3 | s1 | ',
  );
});

test('[REPLICA-3] with five voters three do, since all voters may stop at once', () => {
  const old = ['v1', 'v2', 'v3', 'v4', 'v5'].map((id) => replica(id));
  const deploy = ['p1', 'p2', 'p3', 'p4', 'p5'].map((id) => fresh(id));
  assert.deepEqual(plan([...old, ...deploy], { ...POLICY, voters: 5 }).pending, ['p1', 'p2', 'p3']);
});

test('[REPLICA-4] [DURABLE-4] voters leave once successors are filled, or they are late', () => {
  const voters = ['v1', 'v2', 'v3'].map(leaving);
  assert.equal(planned(...voters), 'v1,v2,v3 |  | ');
  assert.equal(planned(...voters, 's1', 's2', 'p1'), 'v1,v2,v3 | p1,s1,s2 | p1,s1,s2');
  assert.equal(planned(...voters, 's1', 's2', 's3'), 's1,s2,s3 |  | s1,s2,s3');
  const late = replica('v1', { state: 'late' });
  assert.equal(planned(late, ...voters.slice(1), 's1', 'p1'), 'v1,v2,v3 | p1,s1 | p1,s1');
  assert.equal(planned(late, ...voters.slice(1), 's1', 's2', 'p1'), 's1,s2,v2 | p1 | p1,s1,s2');
});

test('[REPLICA-4] voters do not leave the cluster to one that cannot serve', () => {
  const quarantined = replica('v3', { isFilled: false });
  const late = replica('v1', { state: 'late' });
  assert.equal(planned(leaving('v1'), leaving('v2'), quarantined), 'v1,v2,v3 |  | v3');
  assert.equal(planned(late, leaving('v2'), quarantined), 'v1,v2,v3 |  | v3');
  assert.equal(planned(late, leaving('v2'), quarantined, 's1'), 'v1,v2,v3 | s1 | s1,v3');
});

test('[REPLICA-13] a dead voter is replaced, and keeps its seat without a successor', () => {
  const dead = replica('v3', { state: 'dead' });
  assert.equal(planned('v1', 'v2', dead, 's1'), 's1,v1,v2 |  | s1');
  assert.equal(planned('v1', 'v2', dead), 'v1,v2,v3 |  | ');
  const replaced = replica('v3', { state: 'replaced' });
  assert.equal(planned('v1', replica('v2', { address: 'v3' }), replaced), 'v1,v2,v3 |  | ');
  assert.equal(planned('v1', 'v2', replaced, replica('p1', { address: 'v3' })), 'v1,v2 | p1 | p1');
});

const ANY_REPLICAS = fc
  .array(
    fc.record({
      role: fc.constantFrom('voter', 'standby', 'spare'),
      state: fc.constantFrom('up', 'up', 'up', 'quiet', 'dead', 'replaced', 'leaving', 'late'),
      zone: fc.constantFrom('x', 'y', 'z'),
      isFilled: fc.boolean(),
      uptimeMs: fc.nat(120_000),
      readyMs: fc.nat(120_000),
    }),
    { maxLength: 10 },
  )
  .map((given) =>
    given.map((more, i) => {
      const isFilled = more.isFilled && more.role !== 'spare' && responds(more);
      return replica(`r${i}`, {
        ...more,
        isFilled,
        readyMs: Math.min(more.readyMs, more.uptimeMs),
      });
    }),
  );
const ANY_SEATS = fc.constantFrom(1, 3, 5);

const majorityOf = ({ length }: readonly unknown[]) => Math.floor(length / 2) + 1;

test('[DURABLE-4] no plan drops a vote, or makes the majority smaller', async () => {
  const property = fc.property(ANY_REPLICAS, ANY_SEATS, (replicas, seats) => {
    const present = replicas.filter(({ role }) => role === 'voter');
    const { voters, excused } = plan(replicas, { ...POLICY, voters: seats });
    const kept = present.slice(0, seats);
    const mayFreeAddress = present.some(({ state }) => state === 'replaced');
    assert.ok(voters.length >= kept.length - Number(mayFreeAddress));
    assert.ok(majorityOf(voters) >= majorityOf(kept));
    if (present.length === 1) assert.ok(voters.length === 1 || voters.length === seats);
    const serving = replicas.filter(({ id, state, isFilled }) => {
      return voters.includes(id) && state === 'up' && isFilled;
    });
    assert.ok(excused.length === 0 || serving.length >= majorityOf(voters));
  });
  await fc.assert(property, { numRuns: 5_000 });
});

test('[REPLICA-13] no plan loses the majority, and each comes to rest', async () => {
  const property = fc.property(ANY_REPLICAS, ANY_SEATS, (given, seats) => {
    let replicas = given;
    for (let step = 0; step < 6; step++) {
      const { voters, standbys } = plan(replicas, { ...POLICY, voters: seats });
      const roleOf = (id: NodeId) =>
        voters.includes(id) ? 'voter' : standbys.includes(id) ? 'standby' : 'spare';
      const next = replicas.filter(({ id }) => voters.includes(id));
      if (replicas.some(({ id, role }) => (role === 'voter') !== voters.includes(id))) {
        assert.ok(2 * next.filter(responds).length > next.length);
        assert.ok(next.every(({ role, isFilled }) => role === 'voter' || isFilled));
      }
      const after = replicas.map((old): Candidate => {
        const role = roleOf(old.id);
        return { ...old, role, isFilled: role !== 'spare' && responds(old) };
      });
      if (JSON.stringify(after) === JSON.stringify(replicas)) return;
      replicas = after;
    }
    assert.fail('the membership still changes');
  });
  await fc.assert(property, { numRuns: 3_000 });
});

test('[REPLICA-75] when all members leave, one copy is completed before the others begin', () => {
  const voters = ['v1', 'v2', 'v3'].map(leaving);
  assert.match(planned(...voters, 'p1', 'p2', 'p3'), /^v1,v2,v3 \| p1 \|/);
  const filling = replica('s1', { isFilled: false });
  assert.match(planned(...voters, filling, 'p2', 'p3'), /^v1,v2,v3 \| s1 \|/);
  const second = replica('s2', { isFilled: false });
  assert.match(planned(...voters, filling, second, 'p3'), /^v1,v2,v3 \| s1 \|/);
  assert.match(planned(...voters, 's1', 'p2', 'p3'), /^v1,v2,v3 \| p2,p3,s1 \|/);
});

test('[REPLICA-75] a running node with fixed peers is neither demoted nor removed', () => {
  const fixed = ['v2', 'v3', 'v4', 'v5'].map((id) => replica(id, { isFixed: true }));
  assert.equal(planned('v1', ...fixed), 'v1,v2,v3,v4,v5 |  | ');
  assert.equal(planned(leaving('v1'), ...fixed), 'v1,v2,v3,v4,v5 |  | ');
});

/** A replica that started so many seconds ago, and was ready a second later. */
const aged = (id: string, seconds: number, more: Partial<Candidate> = {}) =>
  replica(id, { uptimeMs: seconds * 1_000, readyMs: (seconds - 1) * 1_000, ...more });

function votersOf(...replicas: (string | Candidate)[]): string {
  const all = replicas.map((one) => (typeof one === 'string' ? replica(one) : one));
  return plan(all, POLICY).voters.toSorted().join();
}

test('[REPLICA-121] a vacated vote goes to a proven replica before any zone or role', () => {
  const others = ['v2', 'v3', aged('s1', 10, { zone: 'other' })];
  assert.equal(planned(leaving('v1'), ...others, 'p1'), 'v1,v2,v3 | p1,s1 | p1');
  assert.equal(votersOf(leaving('v1'), ...others, 's2'), 's2,v2,v3');
  assert.equal(votersOf(leaving('v1'), ...others), 's1,v2,v3');
  // The old spare has not got the data in time.
  assert.equal(votersOf(replica('v1', { state: 'late' }), ...others, 'p1'), 's1,v2,v3');
  const young = [aged('v2', 30), aged('v3', 30), aged('s1', 5, { zone: 'other' }), aged('s2', 30)];
  assert.equal(votersOf(leaving('v1'), ...young), 's2,v2,v3');
});

const count = (...ids: string[]) =>
  plan(
    ids.map((id) => replica(id)),
    { ...POLICY, voters: 5 },
  ).voters.length;

test('[DURABLE-4] a sole voter gets all others at once, when they have the data', () => {
  assert.equal(planned('v1', 's1'), 'v1 | s1 | ');
  assert.equal(planned('v1', 's1', 'p1'), 'v1 | p1,s1 | p1,s1');
  assert.equal(votersOf('v1', aged('s1', 3), aged('s2', 3)), 's1,s2,v1');
  assert.equal(votersOf(leaving('v1'), aged('s1', 9)), 's1');
  assert.deepEqual([count('v1', 's1', 's2', 's3'), count('v1', 's1', 's2', 's3', 's4')], [1, 5]);
});

test('[DURABLE-4] a voter whose address is taken is left out only while the majority stays', () => {
  const [replaced, heir] = [replica('v3', { state: 'replaced' }), { address: 'v3' }];
  assert.equal(planned('v1', 'v2', replaced, replica('p1', heir)), 'v1,v2 | p1 | p1');
  assert.equal(votersOf('v1', 'v2', replica('s1', heir)), 's1,v1,v2');
  const quiet = replica('v2', { state: 'quiet' });
  assert.match(planned('v1', quiet, replaced, replica('p1', heir)), /^v1,v2,v3 \|  \|/);
  assert.match(planned('v1', replaced, replica('p1', heir)), /^v1,v3 \|  \|/);
});

test('[DURABLE-4] only a lower `voters` takes votes away', () => {
  const stopping = [replica('v1'), leaving('v2'), leaving('v3')];
  assert.equal(votersOf(...stopping), 'v1,v2,v3');
  assert.deepEqual(plan(stopping, { ...POLICY, voters: 1 }).voters, ['v1']);
  assert.equal(votersOf('v1', leaving('v2')), 'v1,v2');
});

const excusedOf = (...all: Candidate[]) => plan(all, POLICY).excused;

test('[REPLICA-122] a stopping voter keeps a vote that nobody takes', () => {
  const three = [replica('v1'), replica('v2'), leaving('v3')];
  assert.equal(votersOf(...three), 'v1,v2,v3');
  assert.deepEqual(excusedOf(...three), ['v3']);
  assert.equal(votersOf(...three, aged('s1', 3)), 's1,v1,v2');
  assert.deepEqual(excusedOf(...three, replica('p1')), []);
  // In a rolling restart the one that has returned is new.
  assert.equal(votersOf('v1', aged('v2', 5), leaving('v3')), 'v1,v2,v3');
  assert.deepEqual(excusedOf(replica('v1'), leaving('v2'), leaving('v3')), []);
  assert.deepEqual(excusedOf(...['v1', 'v2', 'v3'].map(leaving)), []);
  const unwell = replica('v2', { state: 'quiet' });
  assert.deepEqual(excusedOf(replica('v1'), unwell, leaving('v3')), []);
});

const silent = (id: string) => replica(id, { state: 'dead' });

test('[BUSY-3] silence never removes a majority', () => {
  assert.equal(votersOf('v1', silent('v2'), silent('v3')), 'v1,v2,v3');
  assert.equal(votersOf('v1', silent('v2'), silent('v3'), 's1', 's2'), 'v1,v2,v3');
  assert.equal(votersOf('v1', silent('v2')), 'v1,v2');
});
