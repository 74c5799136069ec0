/** Jobs, schedules, limiters and local reads with default options, through each kind of handle. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { Worker } from 'node:worker_threads';
import { rateLimitStore } from '../../adapters/express/rate-limit.ts';
import { connect, FileLogStore, Holdfast } from '../../src/index.ts';
import type { HoldfastNode, ScheduleOptions } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';
import { planner } from './support/planner.ts';

interface Handle extends Pick<HoldfastNode, 'registry' | 'jobs'> {
  machine(definition: typeof planner): { propose(rule: ScheduleOptions): Promise<unknown> };
  stop(): Promise<unknown>;
}

/** A node without `peers` is alone, and hosts `planner`. */
interface Place {
  readonly id: string;
  readonly listen: string;
  readonly path: string;
  readonly peers?: Readonly<Record<string, string>>;
}

const log = (): void => undefined;
const PATIENT = { requestTimeout: '30s' } as const;
const LOCAL = { consistency: 'local' } as const;

function startNode({ path, ...place }: Place): Promise<HoldfastNode> {
  const machines = place.peers === undefined ? { planner } : {};
  const store = new FileLogStore({ path });
  return Holdfast.start({ ...place, store, machines, settings: SETTINGS, registry: PATIENT, log });
}

const KINDS: Readonly<Record<string, (place: Place) => Promise<Handle>>> = {
  'an embedded node': startNode,
  async 'a service'({ path }) {
    const options = { discover: 'local', data: path, registry: PATIENT, shutdown: false, log };
    const service = Holdfast.service('plain-work', { ...options, machines: { planner } });
    await service.start();
    return service;
  },
  'a thread'(place) {
    const file = new URL('support/planner-thread.js', import.meta.url);
    const thread = new Worker(file, { workerData: { ...place, settings: SETTINGS } });
    return Holdfast.start({ thread, registry: PATIENT, log });
  },
  async 'a network client'(place) {
    const node = await startNode(place);
    const client = await connect({ endpoints: [place.listen], ...PATIENT });
    const { registry, jobs } = client;
    const stop = (): Promise<unknown> => client.close().then(() => node.stop());
    return { registry, jobs, machine: (definition) => client.machine(definition), stop };
  },
};

/** Returns two places, and a function that starts a handle which ends with the test. */
async function setUp(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-plain-'));
  const handles: Handle[] = [];
  t.after(async () => {
    for (const handle of handles) await handle.stop();
    rmSync(root, { recursive: true, force: true });
  });
  const addresses = await freeAddresses(2);
  const [a, b] = ['a', 'b'].map((id, i) => ({ id, listen: addresses[i]!, path: join(root, id) }));
  const started = async (starting: Promise<Handle>): Promise<Handle> => {
    handles.push(await starting);
    return starting;
  };
  return { a: a!, b: b!, started };
}

const RULES: Readonly<Record<string, (handle: Handle) => Promise<void>>> = {
  async '[JOB-49] a finished job has its result, or the reason why not'({ jobs }) {
    const results = { fits: 'x'.repeat(65_534), large: 'x'.repeat(65_535), map: new Map() };
    const queue = jobs.queue<keyof typeof results>('reports');
    queue.work((name) => results[name], { keep: { done: '1h' } });
    const finished = async (key: keyof typeof results) => {
      await queue.add(key, { key });
      await until('the job', async () => (await queue.get(key))?.state === 'done');
      const { result, error, attempt } = (await queue.get(key))!;
      assert.equal(attempt, 1);
      return { result, error };
    };
    assert.deepEqual(await finished('fits'), { result: results.fits, error: undefined });
    const large = await finished('large');
    assert.equal(large.result, undefined);
    assert.match(large.error!, /result was not kept: it has 65537 .* the limit is 65536/);
    assert.match((await finished('map')).error!, /result was not kept: it is a Map/);
  },

  async '[SM-906] a schedule that would never run is rejected'(handle) {
    const machine = handle.machine(planner);
    await machine.propose({ cron: '0 2 1 1 *', timeZone: 'Europe/Berlin' });
    await assert.rejects(machine.propose({ cron: '0 2 1 1 *', timeZone: 'Europe/Berln' }), {
      code: 'invalid-command',
      message: /'Europe\/Berln' is unknown. Did you mean 'Europe\/Berlin'/,
    });
    await assert.rejects(machine.propose({ cron: '0 0 30 2 *' }), /no day 30/);
  },

  async '[FRAMEWORK-8] full limiters together pass no more than the limit'({ registry }) {
    const stores = [1, 2, 3].map(() => rateLimitStore(registry, 'login', { maxKeys: 3 }));
    for (const id of ['a', 'b', 'c']) await stores[0]!.increment(id);
    const hits: number[] = [];
    for (const store of [...stores, ...stores]) hits.push((await store.increment('d')).totalHits);
    assert.deepEqual(hits, [1, 2, 3, 4, 5, 6]);
  },
};

for (const [kind, start] of Object.entries(KINDS)) {
  for (const [rule, check] of Object.entries(RULES)) {
    test(`${rule}, through ${kind}`, async (t) => {
      const { a, started } = await setUp(t);
      await check(await started(start(a)));
    });
  }

  test(`[NODE-983] a local read is no older after a restart, through ${kind}`, async (t) => {
    const { a, b, started } = await setUp(t);
    const peers = { a: a.listen, b: b.listen };
    const startA = () => started(start({ ...a, peers }));
    const startB = () => started(startNode({ ...b, peers }));
    // A service on one machine is its own majority.
    const hasPeer = kind !== 'a service';
    const [before, other] = await Promise.all([startA(), hasPeer ? startB() : undefined]);
    await before.registry.put('flag', 'on');
    assert.equal((await before.registry.get('flag', LOCAL))?.text(), 'on');
    await Promise.all([before.stop(), other?.stop()]);

    const { registry } = await startA();
    if (hasPeer) {
      await assert.rejects(registry.get('flag', { ...LOCAL, timeout: '300ms' }), {
        code: /^(?:no-quorum|timeout)$/,
      });
    }
    const [flag] = await Promise.all([registry.get('flag', LOCAL), hasPeer && startB()]);
    assert.equal(flag?.text(), 'on');
  });
}
