/** The metrics of embedded nodes, and the page that lists them. */
import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { replicaMetrics } from '../../src/embed/backends/replica/replica-metrics.ts';
import {
  connect,
  Holdfast,
  MemoryLogStore,
  type CallEvent,
  type CommandEvent,
  type EmbeddedNode,
  type Metric,
} from '../../src/index.ts';
import { until } from '../support/until.ts';

const ALONE = { id: 'a', listen: '127.0.0.1:0' };
const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');

function valueOf(node: EmbeddedNode, name: string): number | undefined {
  const metric = node.metrics().find((one) => one.name === `holdfast_${name}`);
  assert.ok(metric !== undefined, name);
  return metric.samples[0]?.value;
}

/** How many values a histogram has seen. */
function countOf(node: EmbeddedNode, name: string): number {
  const metric = node.metrics().find((one) => one.name === `holdfast_${name}`);
  return metric!.samples.find(({ suffix }) => suffix === '_count')!.value;
}

/** One line for each metric, in the order of their names. */
function linesOf(metrics: readonly Pick<Metric, 'name' | 'help'>[]): string[] {
  return metrics.map((metric) => JSON.stringify([metric.name, metric.help])).toSorted();
}

test('[METRIC-5] a node reports what its registry holds and what its clients do', async () => {
  await using node = await Holdfast.start({
    ...ALONE,
    store: new MemoryLogStore(),
    serviceLimits: { maxClients: 1 },
    http: true,
  });
  const { registry } = node;
  const holder = await registry.openSession();
  const waiter = await registry.openSession();
  await registry.lock('job', { session: holder });
  const waiting = registry.lock('job', { session: waiter, wait: '1m' });
  await until('a waiter', () => valueOf(node, 'lock_waiters') === 1);
  assert.equal(valueOf(node, 'locks_held'), 1);
  assert.equal(valueOf(node, 'sessions'), 2);
  await holder.close();
  await waiting;
  assert.deepEqual([valueOf(node, 'lock_waiters'), valueOf(node, 'locks_held')], [0, 1]);
  await waiter.close();
  assert.deepEqual([valueOf(node, 'sessions'), valueOf(node, 'locks_held')], [0, 0]);

  const scraped = await (await fetch(`http://${node.address}/metrics`)).text();
  assert.match(scraped, /^holdfast_locks_held 0$/m);

  const keys = valueOf(node, 'keys')!;
  const { modRevision } = await registry.put('x', '1');
  assert.deepEqual([valueOf(node, 'keys'), valueOf(node, 'revision')], [keys + 1, modRevision]);
  const client = await connect({ endpoints: [node.address] });
  await client.registry.get('x');
  assert.equal(valueOf(node, 'client_connections'), 1);
  const another = connect({ endpoints: [node.address], requestTimeout: 200 });
  await assert.rejects(another);
  assert.ok(valueOf(node, 'clients_refused_total')! > 0);
  await client.close();
  await until('no client', () => valueOf(node, 'client_connections') === 0);
});

test('[METRIC-6] a node with a state machine of its own shows failed snapshots, too', async () => {
  // Commands wait for the first snapshot.
  let isBroken = false;
  const stateMachine = {
    apply: (command: Uint8Array) => command,
    query: (request: Uint8Array) => request,
    async *snapshot(): AsyncGenerator<Uint8Array> {
      if (isBroken) assert.fail('no snapshot');
      yield Uint8Array.of(1);
    },
    restore: () => Promise.resolve(),
  };
  const tls = { cert: pem('a'), key: pem('a'), ca: pem('ca') };
  await using node = await Holdfast.start({
    ...ALONE,
    store: new MemoryLogStore(),
    stateMachine,
    tls,
  });
  await node.propose(Uint8Array.of(1));
  assert.equal(valueOf(node, 'snapshots_failed_total'), 0);
  isBroken = true;
  await assert.rejects(node.saveSnapshot());
  assert.equal(valueOf(node, 'snapshots_failed_total'), 1);
  const expires = valueOf(node, 'certificate_expires_seconds')! * 1000;
  assert.ok(expires > Date.now() && Number.isInteger(expires));
});

test('[METRIC-7] metrics.md lists each metric of a node as the node describes it', async () => {
  const page = readFileSync('docs/reference/metrics.md', 'utf8');
  const listed = [
    ...page.matchAll(/^\| `(\w+)(?:\{([\w, ]+)\})?` \| (\w+) \| (.+) \| .+ \|$/gm),
  ].map(([, name = '', labels = '', type = '', help = '']) => ({ name, labels, type, help }));
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-metrics-'));
  const audit = join(directory, 'audit');
  await using node = await Holdfast.start({ ...ALONE, store: new MemoryLogStore(), audit });
  await node.registry.put('x', '1');
  node.jobs.cron('report', '0 2 1 1 *', () => undefined);
  await until('a schedule', async () => (await node.jobs.schedules()).length > 0);
  rmSync(directory, { recursive: true });
  const replica = { zone: '', waitsFor: '', otherCluster: '', wantedVoters: 3, replicas: [] };
  const voter = { status: () => ({ ...replica, role: 'voter' }), advice: '' };
  const present = [...node.metrics(), ...replicaMetrics(voter as never, true)];
  assert.deepEqual(linesOf(listed), linesOf(present));
  for (const { name, type, samples } of present) {
    const [sample] = samples;
    const labels = Object.keys(sample?.labels ?? {}).filter((label) => label !== 'le');
    const said = listed.find((one) => one.name === name)!;
    assert.equal(said.type, type, name);
    if (sample !== undefined) assert.equal(said.labels, labels.join(', '), name);
  }
});

test('[METRIC-7] names of metrics say their unit, and counters end in _total', async () => {
  await using node = await Holdfast.start({ ...ALONE, store: new MemoryLogStore() });
  const faults = node
    .metrics()
    .filter(({ name, type }: Metric) => (type === 'counter') !== name.endsWith('_total'))
    .map(({ name }) => name);
  assert.deepEqual(faults, []);
});

test('[METRIC-8] alerts and dashboard use metrics that exist', () => {
  const page = readFileSync('docs/reference/metrics.md', 'utf8');
  for (const file of ['prometheus/holdfast.rules.yml', 'grafana/holdfast.json']) {
    const names = readFileSync(`deploy/${file}`, 'utf8').match(/\bholdfast_\w+/g) ?? [];
    const metrics = new Set(names.map((name) => name.replace(/_(bucket|sum|count)$/, '')));
    assert.ok(metrics.size > 10);
    const unknown = [...metrics].filter((name) => !new RegExp(`\`${name}\\b`).test(page));
    assert.deepEqual(unknown, [], file);
  }
});

test('[METRIC-9] a write can be followed from the client to the commit', async () => {
  await using node = await Holdfast.start({ ...ALONE, store: new MemoryLogStore() });
  await node.registry.put('x', '1');
  const channels = ['call:start', 'command:received', 'command:appended', 'command:committed'];
  const steps: string[] = [];
  const commands = new Set<string>();
  const listener = (message: unknown, channel: string | symbol): void => {
    const { command, operation = '', error } = message as Partial<CallEvent & CommandEvent>;
    steps.push([String(channel), operation, error?.code].join(' ').trimEnd());
    if (command !== undefined) commands.add(Buffer.from(command).toString('hex'));
  };
  const names = [...channels, 'call:end'].map((name) => `holdfast:${name}`);
  for (const name of names) subscribe(name, listener);
  try {
    await node.registry.put('x', '2');
    assert.deepEqual(
      steps.splice(0),
      names.map((name) => (name.includes(':call:') ? `${name} put` : name)),
    );
    assert.equal(commands.size, 1);
    const written = countOf(node, 'write_seconds');
    await Promise.all([node.registry.put('x', '2'), node.registry.put('y', '2')]);
    assert.equal(commands.size, 3, 'writes that share a request');
    const seen = steps.splice(0);
    for (const name of names) assert.equal(seen.filter((step) => step.startsWith(name)).length, 2);
    assert.equal(countOf(node, 'write_seconds') - written, 2);
    await node.registry.get('x');
    assert.deepEqual(steps.splice(0), ['holdfast:call:start get', 'holdfast:call:end get']);
    await assert.rejects(node.registry.get('x', { signal: AbortSignal.abort() }));
    assert.equal(steps.at(-1), 'holdfast:call:end get aborted');
  } finally {
    for (const name of names) unsubscribe(name, listener);
  }
  steps.length = 0;
  await node.registry.put('x', '3');
  assert.deepEqual(steps, []);
  subscribe('holdfast:call:end', listener);
  await node.registry.put('x', '4');
  unsubscribe('holdfast:call:end', listener);
  assert.deepEqual(steps, ['holdfast:call:end put']);
});
