/** The leader's view of a standby that falls silent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Roster } from '../../src/node/autopilot/roster.ts';
import type { RaftStatus } from '../../src/raft/index.ts';
import type { Offer } from '../../src/transport/index.ts';

const OFFER = { id: 's', address: 's', zone: '', state: 'up', uptimeMs: 0 } as Offer;

function stateAt(roster: Roster, nowMs: number, ids = ['v', 's']) {
  const members = Object.fromEntries(ids.map((id) => [id, { address: id, storeId: id }]));
  const membership = { members, voters: ['v'], outgoing: [] };
  const raft = { id: 'v', membership, progress: { s: { match: 5, recentlyActive: false } } };
  return roster.update(raft as unknown as RaftStatus, nowMs).at(-1)!.state;
}

function rosterWith(isConnected: boolean) {
  const roster = new Roster(() => isConnected, 20_000);
  roster.add(OFFER, 0);
  stateAt(roster, 0);
  return roster;
}

test('a blocked standby keeps its role for two election timeouts', () => {
  const roster = rosterWith(true);
  assert.equal(stateAt(roster, 40_000), 'up');
  assert.equal(stateAt(roster, 40_001), 'quiet');
});

test('a standby that has ended gives way after 3 s, and its old offer gets no role', () => {
  const roster = rosterWith(false);
  assert.equal(stateAt(roster, 3_000), 'up');
  assert.equal(stateAt(roster, 3_001), 'quiet');
  assert.equal(stateAt(roster, 4_000, ['v']), 'quiet');
  roster.add(OFFER, 5_000);
  assert.equal(stateAt(roster, 5_000, ['v']), 'up');
});
