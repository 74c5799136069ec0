/** What a node takes of its process's memory, and how it reports its limits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MIB } from '../../src/base/index.ts';
import { connect, defineStateMachine, Holdfast, MemoryLogStore, ofType } from '../../src/index.ts';
import { nodeBudgets } from '../../src/server/lifecycle/state-budget.ts';
import { until } from '../support/until.ts';

const lone = () => ({ id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore(), log() {} });
const budgets = (kind: string, settings = {}) =>
  nodeBudgets({ store: { kind }, settings }, { heapBytes: 128 * MIB, totalBytes: 256 * MIB });

test('[SRV-921] a store in memory shares the budget, and given settings keep their meaning', () => {
  assert.equal(budgets('file').stateBudget.totalBytes, 72 * MIB);
  assert.equal(budgets('file').logBudget.maxBytes, Infinity);
  assert.equal(budgets('memory').stateBudget.totalBytes, 36 * MIB);
  assert.equal(budgets('memory', { maxStateBytes: MIB }).stateBudget.totalBytes, MIB);
  const usual = { minBytes: 4 * MIB, minTrailingBytes: 4 * MIB, maxBytes: 18 * MIB };
  for (const [setting, off] of [
    ['snapshotEveryEntries', 'minBytes'],
    ['snapshotEveryBytes', 'minBytes'],
    ['trailingEntries', 'minTrailingBytes'],
  ] as const)
    assert.deepEqual(budgets('memory', { [setting]: 9 }).logBudget, { ...usual, [off]: Infinity });
});

test('[NODE-920] large writes to a small state leave a short log', async () => {
  await using node = await Holdfast.start({ ...lone(), limits: { historyRevisions: 1 } });
  for (let i = 0; i < 200; i++) await node.registry.put('k', new Uint8Array(MIB / 8));
  await until('8 MiB of log', () => node.status().lastIndex - node.status().firstIndex < 70);
});

test('[SRV-922] the limits of cluster and node are reported like quotas', async () => {
  const limits = { limits: { maxSessions: 1 }, serviceLimits: { maxClients: 1 } };
  await using node = await Holdfast.start({
    ...lone(),
    ...limits,
    settings: { maxStateBytes: MIB },
  });
  const near = (): unknown[] => {
    const { samples } = node.metrics().find(({ name }) => name === 'holdfast_near_limits')!;
    return samples.filter(({ value }) => value > 0).map(({ labels }) => labels!['limit']);
  };
  assert.deepEqual(near(), []);
  await using client = await connect({ endpoints: [node.address] });
  for (let i = 0; i < 28; i++) await client.registry.put(`k${i}`, new Uint8Array(MIB / 32));
  assert.deepEqual(near(), ['state', 'maxSessions', 'maxClients']);
});

test('[SRV-922] so are the numbers of queues and of timers', async () => {
  const alarms = defineStateMachine({
    name: 'alarms',
    command: ofType<null>(),
    state: () => ({}),
    apply: (_state, _command, { after }) => void after('1h', null),
  });
  const limits = { maxMachineTimers: 5 };
  await using node = await Holdfast.start({ ...lone(), limits, machines: { alarms } });
  await using client = await connect({ endpoints: [node.address] });
  const near = async () => (await client.status())[0]!.status!.nearLimits;
  await Promise.all(Array.from({ length: 799 }, (_, i) => node.jobs.queue(`q${i}`).add(null)));
  for (let i = 0; i < 3; i++) await node.machine(alarms).propose(null);
  assert.equal(await near(), undefined);
  await node.jobs.queue('last').add(null);
  await node.machine(alarms).propose(null);
  assert.deepEqual(await near(), ['queues: 800 of 1000', 'maxMachineTimers of alarms: 4 of 5']);
});
