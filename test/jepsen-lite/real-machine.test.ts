/** Real processes with a user's own state machine. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import type { RpcCall } from '../../jepsen-lite/real/own-machine/node-rpc.ts';
import { RpcClient } from '../../jepsen-lite/real/own-machine/rpc-client.ts';
import { RollingUpgrade } from '../../jepsen-lite/real/own-machine/rolling-upgrade.ts';
import { runReal } from '../../jepsen-lite/real/run-real.ts';
import { clusterWorkloadOf } from '../../jepsen-lite/user/cluster-test.ts';
import {
  loadMachineTest,
  workloadOf,
  type MachineTest,
} from '../../jepsen-lite/user/machine-test.ts';
import { testInThirds } from '../support/thirds.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';
import upgraded from './support/upgraded-test.ts';

const test = testInThirds();
const BROKEN = fileURLToPath(new URL('./support/broken-queue.js', import.meta.url));

test('[REAL-400] a state machine that depends on its local clock is found', async () => {
  const queue = (await loadMachineTest(BROKEN)) as MachineTest;
  const record = await runReal({
    seed: 1,
    machine: { file: BROKEN, test: queue },
    workload: () => workloadOf(queue),
    store: 'sqlite',
    nodes: 2,
    clients: 2,
    faultsMs: 200,
    faults: ['pause'],
  });
  assert.equal(record.violation?.check, 'state-equal', record.violation?.message);
  const { explanations = [] } = record.violation;
  const [cause, ...others] = explanations.filter(({ text }) => text.startsWith('Cause: '));
  assert.match(cause?.text ?? JSON.stringify(explanations), /depends on the clock of the node's/);
  assert.deepEqual(others, []);
  assert.ok(
    record.history.some(({ type }) => type === 'ok'),
    'its clients were served',
  );
  const settings = record.configuration.settings as readonly string[];
  const names = settings.map((setting) => setting.split('=')[0]);
  assert.deepEqual(names, [...new Set(names)], 'each setting has one value');
  assert.ok(settings.includes('snapshotChunkBytes=65536'));
});

test('[REAL-401] nodes are upgraded one after another, and those that join start newer', () => {
  let now = 1_000;
  const upgrade = new RollingUpgrade(['a', 'b', 'c'], () => now);
  const newer = (): string[] => ['a', 'b', 'c'].filter((id) => upgrade.startsNewer(id, false));
  const restarts = (from: number): unknown =>
    upgrade.restarts(from, 40, 80).map(({ node, atMs }) => [node, atMs]);
  assert.deepEqual(restarts(0), [['a', 27]]);
  assert.deepEqual(newer(), []);
  now += 27;
  assert.deepEqual(newer(), ['a']);
  now = 2_000;
  assert.deepEqual(restarts(40), [['b', 13]]);
  now += 40;
  assert.deepEqual([newer(), upgrade.isDone], [['a', 'b'], false], 'both versions are compared');
  assert.equal(upgrade.startsNewer('c', true), true, 'it joins');
  assert.deepEqual([newer(), upgrade.isDone], [['a', 'b', 'c'], true]);
  const other = new RollingUpgrade(['a', 'b'], () => now);
  other.finish();
  assert.deepEqual([other.startsNewer('a', false), other.isDone], [true, true]);
});

test('[REAL-401] [KIT-653] machines beside the registry are upgraded from earlier', async () => {
  const file = fileURLToPath(new URL('./support/upgraded-test.js', import.meta.url));
  const { violation, history, writes, notTested } = await runReal({
    seed: 1,
    besides: { file, test: upgraded },
    workload: () => clusterWorkloadOf(upgraded),
    store: 'file',
    nodes: 2,
    clients: 1,
    faultsMs: 600,
    faults: [],
  });
  assert.equal(violation, undefined);
  assert.equal(writes, history.filter(({ f, type }) => f === 'add' && type === 'ok').length);
  const outputs = history.filter(({ type }) => type === 'ok').map(({ output }) => output);
  assert.deepEqual([outputs[0], ...outputs.slice(-2)], ['earlier code', 'newer code', 2]);
  assert.match(notTested.join(), /pauses of lock holders/);
});

test('[KIT-445] commands count without invoke, and reads while loading are named', async () => {
  const file = fileURLToPath(new URL('./support/loads-limit.js', import.meta.url));
  const sizes = ['--nodes', '1', '--clients', '1', '--time', '300ms', '--faults', 'pause'];
  const { code, stdout, stderr } = await runJepsenLite('real', '--machine', file, ...sizes);
  assert.match(stdout, /^loaded\n.*: passed, /);
  assert.doesNotMatch(stdout, /no write succeeded/);
  assert.match(stderr, /^warning: not tested.*\n.* reads process.env.LIMIT at .*limit.*\n  if the/);
  assert.equal(code, 0);
});

const MISTAKES: readonly (readonly [flags: readonly string[], complaint: RegExp])[] = [
  [[BROKEN, '--workload', 'lock'], /--workload is for the registry, and does not go with --mach/],
  [[BROKEN, '--faults', 'memory'], /--faults takes all, or some of kill,.* with --machine, not 'm/],
  [['no-such-file.js'], /--machine: cannot load 'no-such-file\.js': /],
  [[fileURLToPath(import.meta.url)], /--machine: '.*' has no default export: it has to `export de/],
  [
    [fileURLToPath(new URL('./support/no-test.js', import.meta.url))],
    /--machine: '.*': workload: an asynchronous function that takes a client/,
  ],
];

test('[REAL-402] a file without a valid test is rejected before a run', async () => {
  for (const [flags, complaint] of MISTAKES) {
    const { code, stdout, stderr } = await runJepsenLite('real', '--machine', ...flags);
    assert.deepEqual([code, stdout], [2, '']);
    assert.match(stderr, complaint);
  }
});

const lost = (outcome: string): object => ({ code: 'connection-lost', outcome });

test('[REAL-403] each call to a process ends, also if the process does not respond', async () => {
  const sent: RpcCall[] = [];
  const rpc = new RpcClient({ send: (_id, call) => sent.push(call as RpcCall) });
  const propose = (outcome: 'unknown' | 'not-applied', timeoutMs = 60_000): Promise<unknown> =>
    rpc.ask('a', { timeoutMs, outcome }, 'propose', Buffer.from('1'), timeoutMs);
  await assert.rejects(propose('unknown'), lost('not-applied'), 'it is down');
  assert.equal(sent.length, 0);
  rpc.received('a', { type: 'opened' });
  const responded = propose('unknown');
  rpc.received('a', { type: 'answer', number: sent[0]!.number, result: 'done' });
  assert.equal(await responded, 'done');
  const error = { code: 'invalid-command', message: 'no', outcome: 'not-applied' } as const;
  const rejected = propose('unknown');
  rpc.received('a', { type: 'answer', number: sent[1]!.number, error });
  await assert.rejects(rejected, error);
  await assert.rejects(propose('unknown', 1), lost('unknown'), 'it is silent');
  const open = [propose('unknown'), propose('not-applied')] as const;
  rpc.ended('a');
  await assert.rejects(open[0], lost('unknown'));
  await assert.rejects(open[1], lost('not-applied'));
  await assert.rejects(propose('unknown'), lost('not-applied'), 'it has ended');
});
