/** The workload `registry` on a node without faults, and its model on altered histories. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { registryModel } from '../../jepsen-lite/checkers/registry/registry.ts';
import { RoundModel } from '../../jepsen-lite/checkers/registry/round.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { randomFor } from '../../jepsen-lite/simulation/random.ts';
import { ClientRecord, OperationRecorder } from '../../jepsen-lite/workloads/client-record.ts';
import { registryWorkload } from '../../jepsen-lite/workloads/registry.ts';
import type { WorkloadContext } from '../../jepsen-lite/workloads/workload.ts';
import { HoldfastError, op, testService } from '../../src/index.ts';
import { VirtualService } from '../embed/support/virtual-service.ts';

class Recorder extends OperationRecorder {
  nowNs = () => this.size;
}

async function historyOf(
  seed: number,
  operations: number,
  rig = new VirtualService(),
): Promise<Operation[]> {
  const recorder = new Recorder();
  const client = new ClientRecord(recorder, 'test');
  const context: WorkloadContext = {
    registry: rig.other.registry,
    machine: () => assert.fail('it has no machine'),
    node: 'test',
    random: randomFor(seed, 'calls'),
    pause: (ms) => rig.sleep(4 * ms),
    stopped: () => recorder.size > operations,
    invoke: client.invoke.bind(client),
    note: client.note.bind(client),
  };
  await rig.time.until(registryWorkload().run(context, 0));
  return JSON.parse(JSON.stringify(recorder.history()));
}

const history = await historyOf(1, 2_000);

test('[KIT-90] the registry agrees with the model', () => {
  const verdict = registryModel.check(history);
  assert.equal(verdict.type, 'ok', JSON.stringify(verdict));
  const { calls = 0, rejections = 0, events = 0 } = verdict.checked;
  assert.ok(calls > 400 && rejections > 100 && events > 200, JSON.stringify(verdict));
});

test('[KIT-90] the model finds a wrong result, rejection, change and event', () => {
  const changes: [f: string, text: RegExp, replacement: string, message: RegExp][] = [
    ['put', /"version":1/, '"version":2', /must return/],
    ['delete', /"error":"locked"/, '"error":"not-held"', /must fail with locked/],
    ['put', /"error":"state-full"/, '"error":"not-held"', /must fail with state-full/],
    ['read-changes', /"cause":"expired"/, '"cause":"request"', /nothing explains/],
    ['watched', /"revision":\d+/, '"revision":0', /the watch got/],
  ];
  for (const [f, text, replacement, message] of changes) {
    const altered = history.map((one) =>
      one.f === f ? JSON.parse(JSON.stringify(one).replace(text, replacement)) : one,
    );
    assert.match(Object(registryModel.check(altered)).message, message);
  }
});

function observedPut(key: string, revision: number, time: number, options: { ttl?: number }) {
  const revisions = { createRevision: revision, modRevision: revision };
  const record = { key, value: '', version: 1, ...revisions, expiresAt: options.ttl };
  const changed = { revision, time, changes: [{ type: 'put', key, record }] };
  const seen = { revisions: [changed], doubted: [], grants: [] };
  return { call: { type: 'put', key, value: '', options }, record, seen };
}

test('[KIT-90] the model finds a transaction that compares or reads a key after its TTL', () => {
  const first = observedPut('a', 1, 0, { ttl: 5 });
  const uses = [
    { conditions: [{ type: 'exists', keys: 'a' }], reads: [], results: [] },
    { conditions: [], reads: [{ type: 'get', key: 'a', options: {} }], results: [first.record] },
    { conditions: [], reads: [{ type: 'count', options: {} }], results: [1] },
  ];
  for (const { conditions, reads, results } of uses) {
    const verdictAt = (time: number) => {
      const model = new RoundModel();
      const step = (call: object, output: object, seen: object) =>
        model.step(Object({ value: { session: 0, call }, output }), Object(seen));
      assert.equal(step(first.call, first.record, first.seen), undefined);
      const { call, record, seen } = observedPut('b', 2, time, {});
      const txn = { type: 'txn', conditions, success: [...reads, call], failure: [] };
      return step(txn, { succeeded: true, results: [...results, record] }, seen);
    };
    assert.equal(verdictAt(4), undefined);
    assert.match(verdictAt(5)!, /a must have expired/);
  }
});

test('[KIT-90] a read may omit a key that is due and not yet deleted, but none earlier', () => {
  const first = observedPut('a', 1, 0, { ttl: 5 });
  const verdictAt = (time: number, options: object) => {
    const count = { type: 'count', options };
    const read = { call: count, record: 0, seen: { ...first.seen, revisions: [] } };
    const steps = [first, read, observedPut('b', 2, time, {})];
    const operations = steps.flatMap(({ call, record, seen }) => [
      { f: call.type, type: 'ok', value: { round: '', session: 0, call }, output: record },
      { f: 'read-changes', type: 'ok', value: { round: '' }, output: seen },
    ]);
    return registryModel.check(Object(operations));
  };
  for (const options of [{}, { revision: 1 }]) {
    assert.equal(verdictAt(5, options).type, 'ok');
    assert.match(Object(verdictAt(4, options)).message, /must return 1, not 0/);
  }
});

test('[KIT-90] a rejection that no fault causes is a violation', async () => {
  const rig = new VirtualService();
  rig.other.registry.delete = () => Promise.reject(new HoldfastError('too-large', 'planted'));
  const verdict = registryModel.check(await historyOf(1, 500, rig));
  assert.match(Object(verdict).message, /has failed with too-large/);
});

test("[REG-53] a count at the latest revision leaves out its transaction's writes", async () => {
  await using node = testService();
  const { modRevision: revision } = await node.registry.put('a', '');
  const operations = [op.put('b', ''), op.count({ revision }), op.count()];
  const { results } = await node.registry
    .txn()
    .then(...operations)
    .commit();
  assert.deepEqual(results.slice(1), [1, 2]);
});
