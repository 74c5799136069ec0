/** The README's slow listings: three nodes of which one is killed, and the fault kit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freePorts } from '../support/ports.ts';
import { inThird } from '../support/thirds.ts';
import { linesOf, listing, promisedBy } from './readme.ts';

const FIRST_PORT = 7521;

test("[DURABLE-2] the README's count goes on after one of three nodes is killed", async () => {
  const ports = await freePorts(9);
  const steps = [
    'touch printed; exec > >(tee printed)',
    listing('replica.mjs').replace('npx holdfast', 'node node_modules/holdfast/bin/holdfast.js'),
    'until [ $(grep -c ^run printed) -eq 3 ]; do',
    '  for job in 1 2 3; do kill -0 %$job; done', // Fails at once if a node has ended.
    '  sleep 0.2',
    'done',
    listing('kill -9'),
  ];
  const script = steps
    .join('\n')
    .replaceAll(/752\d/g, (port) => String(ports[Number(port) - FIRST_PORT]));
  const lines = await linesOf(script);
  const runs = lines.filter((line) => !/^\S+ leads the new cluster \S+$/.test(line));
  assert.deepEqual(runs.toSorted(), promisedBy(script));
});

test("the README's simulations pass, and its planted bug is found", inThird(2), async () => {
  const command = 'node node_modules/holdfast/bin/jepsen-lite.js';
  const script = listing('jepsen-lite').replaceAll('npx jepsen-lite', command);
  const lines = await linesOf(script);
  assert.match(lines.join('\n'), /commit-term/);
});
