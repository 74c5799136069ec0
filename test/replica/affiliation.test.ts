/** When a replica gives up its data for the cluster that a survivor has recovered. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Affiliation, type AffiliationParts } from '../../src/replica/affiliation.ts';

const OWN = 'aaaaaaaaaaaaaaaa-00';
const RECOVERED = `bbbbbbbbbbbbbbbb-0000000000000000-z.${OWN.slice(0, 12)}-00`;

/** Returns what a member does when it meets the recovered cluster. */
function reaction(leader: string | undefined, isEphemeral: boolean): string[] {
  const done: string[] = [];
  const parts = {
    settings: { id: 'a', storedClusterId: OWN, isEphemeral, createUntil: Infinity },
    environment: { now: () => 0, newId: () => 'start', log: () => undefined },
    slot: { status: () => ({ leader }), discard: () => done.push('empties its store') },
    search: { listsResponder: () => true },
    notices: { foundOtherCluster: () => done.push('reports two clusters') },
  };
  const survivor = { id: 's', address: 's:1', hasCluster: true, known: [], listsSender: true };
  new Affiliation(parts as unknown as AffiliationParts).meet({ ...survivor, clusterId: RECOVERED });
  return done;
}

test('[REPLICA-123] a cluster that serves keeps its data beside a mistaken recovery', () => {
  assert.deepEqual(reaction('a', true), ['reports two clusters']);
  assert.deepEqual(reaction(undefined, true), ['empties its store']);
  // Only an operator can have recovered persistent stores.
  assert.deepEqual(reaction('a', false), ['empties its store']);
});
