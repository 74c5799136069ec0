/** A node that lacks memory for one entry, which the others apply. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeQueryResponse, encodeQuery } from '../../src/protocol/index.ts';
import { RegistryStateMachine } from '../../src/registry/index.ts';
import type { RunningServer } from '../../src/server/index.ts';
import { Asker, TestCluster } from './support/cluster.ts';
import { put } from './support/registry.ts';

const PATIENCE = { timeoutMs: 10_000 };
const COUNT = 80;
/** Several of these values fill a slab, and a new slab needs an allocation. */
const VALUE = 'B'.repeat(1_000);

/** Makes this replica's next allocation for values fail. */
function failNextAllocation({ registry }: RunningServer): void {
  const applied = registry.applyInSteps.bind(registry);
  const withoutMemory: typeof applied = (...args) => {
    const { ArrayBuffer: real } = globalThis;
    globalThis.ArrayBuffer = class extends real {
      constructor() {
        super(Number.MAX_SAFE_INTEGER);
      }
    };
    try {
      return applied(...args);
    } finally {
      globalThis.ArrayBuffer = real;
    }
  };
  Object.defineProperty(registry, 'applyInSteps', { value: withoutMemory });
}

async function missingAt(server: RunningServer): Promise<number[]> {
  const asker = new Asker(server);
  const missing: number[] = [];
  for (let i = 0; i < COUNT; i++) {
    const query = encodeQuery({ type: 'get', key: `k${i}` });
    const consistency = 'linearizable';
    const response = await asker.ask({ type: 'query', ...PATIENCE, consistency, query });
    assert.equal(response.type, 'ok', JSON.stringify(response));
    const result = decodeQueryResponse(response.payload);
    if (result.type !== 'get' || result.view.record === undefined) missing.push(i);
  }
  return missing;
}

test('[SRV-52] no replica continues without a key for which it lacked memory', async () => {
  await using cluster = await TestCluster.start();
  const leader = await cluster.leader();
  const hit = [...cluster.servers.values()].find((server) => server !== leader)!;
  failNextAllocation(hit);
  const asker = new Asker(leader);
  for (let i = 0; i < COUNT; i++) {
    const command = put(`k${i}`, VALUE);
    const response = await asker.ask({ type: 'propose', ...PATIENCE, command });
    assert.equal(response.type, 'ok', JSON.stringify(response));
  }
  const why = await hit.stopped;
  assert.match(why!.message, /could not apply log index \d+: .*allocation failed/);
  const { id } = hit.node;
  await cluster.stop(id);
  const again = await cluster.run(id);
  assert.deepEqual(await missingAt(again), []);
  // The node may lead later on, and then its state is the one that counts.
  await cluster.leader();
  await again.node.transfer(again.node.id, PATIENCE);
  assert.deepEqual(await missingAt(await cluster.leader()), []);
});

test('[SRV-52] an error in the registry itself is no rejection either', () => {
  const registry = new RegistryStateMachine();
  const context = { index: 1, term: 1, time: 1 };
  // Stands for any internal error, such as a command that meets an impossible state.
  Object.defineProperty(context, 'term', {
    get: () => {
      throw new TypeError('term of undefined');
    },
  });
  const reasonToStop = { name: 'HoldfastError', code: 'internal', outcome: 'unknown' };
  assert.throws(() => registry.apply(put('k', 'v'), context), reasonToStop);
  assert.throws(() => registry.applyInSteps(put('k', 'v'), context, false), reasonToStop);
});
