/** `local` reads on a node that lacks the last write of their client. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { RegistryStateMachine } from '../../src/registry/index.ts';
import { failure, raisedHarness } from './support/harness.ts';

const LOCAL = { consistency: 'local' } as const;

/** Writes the key `a`, and then serves `local` queries from an empty state. */
async function lagging(t: TestContext) {
  const made = raisedHarness({ requestTimeout: '5s' });
  const { cluster, registry, run, time } = made;
  const warnings: string[] = [];
  time.warn = (text) => void warnings.push(text);
  await run(registry.put('a', 'new'));
  const leader = { isElected: false };
  const empty = new RegistryStateMachine();
  const query = t.mock.method(cluster.registry, 'query');
  cluster.fateOf = (request) => {
    if (request.type !== 'query') return { type: 'served' };
    if (request.consistency === 'local') query.mock.mockImplementationOnce(empty.query.bind(empty));
    else if (!leader.isElected) return { type: 'refused', code: 'no-leader' };
    return { type: 'served' };
  };
  return { ...made, leader, warnings };
}

test('[API-1022] they see that write, also if a leader must be elected first', async (t) => {
  const { leader, registry, run, time, warnings } = await lagging(t);
  time.setTimer(2_000, () => (leader.isElected = true));
  assert.equal((await run(registry.get('a', LOCAL)))?.text(), 'new');
  await time.advance(6_000);
  assert.equal(await run(registry.count(LOCAL)), 1);
  const { records, revision } = await run(registry.list(LOCAL));
  assert.equal(records.length, 1);
  assert.equal((await run(registry.list({ ...LOCAL, revision }))).records.length, 1);
  assert.deepEqual(warnings, []);
});

test('[API-1022] in an outage they wait once, and then go on with a warning', async (t) => {
  const { registry, run, time, warnings } = await lagging(t);
  const stop = new AbortController();
  time.setTimer(100, () => stop.abort());
  const aborted = failure(registry.get('a', { ...LOCAL, signal: stop.signal }));
  assert.equal((await run(aborted)).code, 'aborted');
  assert.equal(await run(registry.get('a', LOCAL)), undefined);
  const beganAtMs = time.now();
  assert.equal(await run(registry.get('a', LOCAL)), undefined);
  assert.ok(time.now() - beganAtMs < 1_000);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0]!, /may miss this client's latest writes/);
});
