/** Updates of many keys, in front of a cluster that serves 200 swaps in a second. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HoldfastError, RegistryRecord } from '../../src/client/index.ts';
import { MAX_PART_BYTES } from '../../src/registry/schema/index.ts';
import { raisedHarness } from './support/harness.ts';

/** It is too long to be batched. */
const VALUE = new Uint8Array(MAX_PART_BYTES);
/** An update that reads the revision shares no swap. */
const alone =
  <T>(change: (record?: RegistryRecord) => T) =>
  (record?: RegistryRecord) => {
    void record?.modRevision;
    return change(record);
  };
const toEnd = ({ code, outcome }: HoldfastError) => `${code}, ${outcome}`;

async function slowCluster() {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
  const respond = () => (cluster.held.shift()?.(), time.setTimer(5, respond));
  respond();
  const pending: Promise<string>[] = [];
  const update = (key: string, functionMs = 0) => {
    const change = () =>
      functionMs === 0
        ? VALUE
        : new Promise<Uint8Array>((resolve) => time.setTimer(functionMs, () => resolve(VALUE)));
    pending.push(registry.update(key, alone(change)).then(() => 'ok', toEnd));
  };
  const ends = async () => [...new Set(await run(Promise.all(pending)))].toSorted();
  return { registry, time, run, pending, update, ends };
}

test('[LOAD-1] a flood of updates of many keys leaves a short backlog', async () => {
  const { time, pending, update, ends } = await slowCluster();
  for (let step = 0; step < 400; step++) {
    for (let i = 0; i < 10; i++) update(`key/${pending.length % 64}`);
    await time.advance(25);
  }
  const stoppedMs = time.now();
  assert.deepEqual(await ends(), ['ok', 'timeout, not-applied']);
  assert.ok(time.now() - stoppedMs < 2_000, `${time.now() - stoppedMs} ms`);
});

test('[LOAD-2] the slow rate of one key costs a burst on other keys no update', async () => {
  const { time, update, ends } = await slowCluster();
  for (let i = 0; i < 40; i++) update('slow', 100);
  for (let step = 0; step < 100; step++) {
    update('slow', 100);
    await time.advance(110);
  }
  for (let i = 0; i < 200; i++) update(`key/${i}`);
  assert.deepEqual(await ends(), ['ok']);
});

test('[LOAD-2] the long queue of one key costs the callers of other keys no update', async () => {
  const { registry, time, run } = await slowCluster();
  for (let i = 0; i < 1_000; i++)
    registry
      .update(
        'busy',
        alone(() => VALUE),
      )
      .catch(() => undefined);
  const untilMs = time.now() + 8_000;
  const caller = async (_: unknown, at: number) => {
    while (time.now() < untilMs) await registry.update(`key/${at}`, () => VALUE);
  };
  await assert.doesNotReject(run(Promise.all(Array.from({ length: 40 }, caller))));
});

test('[LOAD-2] slow functions of many keys cause no rejection', async () => {
  const { time, pending, update, ends } = await slowCluster();
  for (let step = 0; step < 400; step++) {
    update(`key/${pending.length}`, 4_500);
    await time.advance(50);
  }
  assert.deepEqual(await ends(), ['ok']);
});
