/** Limits changed by clients, and the outcome of a change whose response is lost. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Request } from '../../src/protocol/index.ts';
import { decodeCommand } from '../../src/registry/index.ts';
import type { Fate } from './support/fake-cluster.ts';
import { failure, harness, type Harness } from './support/harness.ts';

/** Raises the fake cluster to the second level, which introduces limits. */
async function raised(): Promise<Harness> {
  const all = harness();
  all.cluster.registry.levelRaised(2, { index: 1, term: 1, time: 0 });
  await all.time.until(all.registry.put('k', ''));
  await all.time.advance(5_000);
  return all;
}

function isChange(request: Request): boolean {
  return (
    request.type === 'propose' && decodeCommand(request.command).command.type === 'changeLimits'
  );
}

test('[API-21] a change of limits whose result is lost has an unknown outcome', async () => {
  const { time, cluster, registry } = await raised();
  cluster.fateOf = ({ type }) => ({ type: type === 'query' ? 'lost' : 'served' });
  const changing = registry.limits.set({ maxKeyBytes: 200 }, { timeout: '1s' });
  const { code, outcome, message } = await time.until(failure(changing));
  assert.deepEqual([code, outcome], ['timeout', 'unknown']);
  assert.match(message, /^the limits were changed, but cannot be read: /);
  assert.equal(cluster.registry.view.limits.maxKeyBytes, 200);
});

test('[API-21] a change of limits that arrives twice does not undo a later one', async () => {
  const { time, cluster, registry, another } = await raised();
  const fates: Fate[] = [{ type: 'repeated', afterMs: 2_000 }];
  cluster.fateOf = (request) => (isChange(request) && fates.pop()) || { type: 'served' };
  await time.until(registry.limits.set({ maxKeyBytes: 200 }));
  await time.until(another().limits.set({ maxKeyBytes: 300 }));
  assert.equal(fates.length, 0);
  await time.advance(5_000);
  assert.equal(cluster.registry.view.limits.maxKeyBytes, 300);
});
