/** When a replica gives up its data for the cluster that a survivor has recovered. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Affiliation, type AffiliationParts } from '../../src/replica/affiliation.ts';

const OWN = 'aaaaaaaaaaaaaaaa-00';
const RECOVERED = `bbbbbbbbbbbbbbbb-0000000000000000-z.${OWN.slice(0, 12)}-00`;
const RESTORED = `bbbbbbbbbbbbbbbb-cccccccccccccccc-z.${OWN.slice(0, 12)}-00`;

/** Returns what a member does when it meets another cluster. */
function reaction(clusterId: string): string[] {
  const done: string[] = [];
  const parts = {
    settings: { id: 'a', storedClusterId: OWN },
    environment: { now: () => 0, newId: () => 'start', log: () => undefined },
    slot: { status: () => ({}), discard: () => done.push('empties its store') },
    search: { listsResponder: () => true },
    notices: { foundOtherCluster: () => done.push('reports two clusters') },
    superseded: () => done.push('ends'),
  };
  const other = { id: 's', address: 's:1', hasCluster: true, known: [], listsSender: true };
  new Affiliation(parts as unknown as AffiliationParts).meet({ ...other, clusterId });
  return done;
}

test("[DURABLE-3] a member gives up its data only for a person's recovery", () => {
  assert.deepEqual(reaction(RECOVERED), ['empties its store']);
  assert.deepEqual(reaction(RESTORED), ['ends']);
  assert.deepEqual(reaction('bbbbbbbbbbbbbbbb-00'), ['reports two clusters']);
});
