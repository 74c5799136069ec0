/** A service whose node runs in a Worker, as its program sees it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Worker } from 'node:worker_threads';
import { S3Client } from '@aws-sdk/client-s3';
import { s3Storage } from '../../adapters/s3/index.ts';
import { DirectoryStorage } from '../../src/backups/index.ts';
import { thisHost } from '../../src/embed/setup/host.ts';
import { resolveSetup } from '../../src/embed/setup/resolve.ts';
import { copyable } from '../../src/embed/thread/service-thread.ts';
import { holderFolder } from '../../src/log-store/lock/holder-file.ts';
import { connect, defineStateMachine, FileLogStore, Holdfast, ofType } from '../../src/index.ts';
import type { HoldfastService, ServiceOptions } from '../../src/index.ts';
import { runInit } from '../support/init.ts';
import { freeAddresses } from '../support/ports.ts';
import { testInThirds } from '../support/thirds.ts';
import { Project, prints, until } from './one-machine/project.ts';

const test = testInThirds();
const ENTRY = new URL('../../src/index.js', import.meta.url).href;
const SECRET = '3f9a1c7e5b2d8f406a1e9c3b7d5f2a80';
const PRELUDE = `import { Holdfast } from '${ENTRY}';
  const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  const sessionTtl = process.env.SESSION_TTL ?? '15s';
  const node = Holdfast.service('shop', { registry: { requestTimeout: '1m', sessionTtl } });`;
const THREAD = { HOLDFAST_THREAD: 'true' };
const IN_MEMORY = { HOLDFAST_MAY_LOSE_DATA: 'true' };
let count = 0;

function services(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-thread-'));
  const lines: string[] = [];
  const all: HoldfastService[] = [];
  t.after(async () => {
    for (const one of all) await one.stop({ handOver: 0 });
    rmSync(root, { recursive: true, force: true });
  });
  const name = `threaded-${++count}`;
  const log = (level: string, line: string) => void lines.push(`${level}: ${line}`);
  const service = (more: ServiceOptions = {}) => {
    const usual = { thread: true, discover: 'local', data: join(root, 'data'), log };
    all.push(Holdfast.service(name, { ...usual, registry: { requestTimeout: '1m' }, ...more }));
    return all.at(-1)!;
  };
  return { root, lines, service };
}

for (const store of ['file', 'sqlite', 'level'] as const) {
  test(`[SERVICE-80] calls, jobs, status, leaderships and log work on ${store}`, async (t) => {
    const { service, lines, root } = services(t);
    const options = { store, secret: SECRET, backups: join(root, 'backups') };
    const node = service(options);
    const queue = node.jobs.queue('mails');
    const done = new Promise((resolve) => queue.work(resolve));
    await node.start();
    await queue.add('mail');
    assert.equal(await done, 'mail');
    const { modRevision: from } = await node.registry.put('before', '');
    const events = node.registry.watch({ prefix: 'count', from })[Symbol.asyncIterator]();
    await node.registry.withLock('lock', () => node.registry.increment('count'));
    assert.equal((await events.next()).done, false);
    const { signal } = (await node.leaderships().next()).value;
    const { role, store: kind } = node.status().node!;
    assert.deepEqual([role, kind, signal.aborted], ['leader', store, false]);
    await node.stop();
    assert.deepEqual(
      [await node.stopped, node.status().node, signal.aborted],
      [undefined, undefined, true],
    );
    assert.match(lines.join('\n'), /on a thread of its own[^]*info: saved the backup .*-final/);
    const next = service({ ...options, thread: false, data: join(root, 'empty') });
    assert.equal(await next.registry.increment('count'), 2);
  });
}

test("[SERVICE-80] metrics have the program's jobs, and the usual limit", async (t) => {
  const { service } = services(t);
  const found: unknown[] = [];
  for (const thread of [true, false]) {
    const [listen] = await freeAddresses(1);
    const node = service({ thread, http: { listen: listen! } });
    node.jobs.queue('counted').work(() => undefined);
    await node.start();
    await node.registry.put('key', '');
    const text = await (await fetch(`http://${listen}/metrics`)).text();
    assert.match(text, /holdfast_process_job_failures_total\{queue="counted"\} 0/);
    const limit = await until(
      'a limit',
      () => node.metrics().find(({ name }) => /state.*(limit|max)/.test(name))?.samples[0],
    );
    found.push([limit, node.metrics().map(({ name }) => name)]);
    await node.stop();
  }
  assert.deepEqual(found[0], found[1]);
});

test("[SERVICE-80] the metrics of the process include the program's thread", async (t) => {
  const { service, lines } = services(t);
  const node = service();
  await node.start();
  const read = (name: string) => node.metrics().find((one) => one.name === name)!.samples[0]!.value;
  const busy = () => read('holdfast_event_loop_busy_seconds_total');
  const before = busy();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5_200);
  await until('the block counts', () => busy() - before >= 5);
  await until('a warning', () => lines.some((line) => /event loop was blocked for/.test(line)));
  const delays = node.metrics().filter(({ name }) => name === 'holdfast_event_loop_delay_seconds');
  assert.equal(delays.length, 1);
  assert.ok(delays[0]!.samples.find(({ suffix }) => suffix === '_sum')!.value >= 5);
  const kept = Array.from({ length: 20_000_000 }, () => 0.5);
  await until('the array counts', () => read('holdfast_process_heap_bytes') > 8 * kept.length);
});

test('[SERVICE-80] a replica has a thread too, and reads locally', async (t) => {
  const { service } = services(t);
  const [listen] = await freeAddresses(1);
  const replica = { discover: [listen!], secret: SECRET };
  const node = service({ ...replica, listen: listen!, voters: 1 });
  await Promise.all([node.start(), runInit({ ...replica, cluster: node.name })]);
  await node.registry.put('key', 'value');
  assert.equal((await node.registry.get('key', { consistency: 'local' }))?.text(), 'value');
  await node.stop({ handOver: 0 });
  assert.equal(node.status().node?.role, 'stopped');
});

test('[SERVICE-81] the service stops with the reason if its Worker dies', async (t) => {
  const node = services(t).service();
  const created = once(process, 'worker') as Promise<[Worker]>;
  await node.start();
  const { signal } = await node.registry.lock('held');
  await (await created)[0].terminate();
  assert.match((await node.stopped)!.message, /the thread of the node exited/);
  assert.ok(signal.aborted);
  await assert.rejects(node.registry.get('key'), { code: 'closed' });
});

test('[SERVICE-82] what cannot cross to a thread is rejected by name', async (t) => {
  const { service, root } = services(t);
  const counter = defineStateMachine({
    name: 'c',
    command: ofType(),
    state: () => ({}),
    apply: () => 0,
  });
  for (const [name, value] of [
    ['machines', { c: counter }],
    ['store', () => new FileLogStore({ path: root })],
    ['store', new FileLogStore({ path: root })],
    ['discover', () => []],
    ['backups', new DirectoryStorage(root)],
  ] as const) {
    const node = service({ [name]: value });
    await assert.rejects(node.start(), RegExp(`thread: the option .${name}. .*leave out .thread`));
    await node.stop();
  }
});

function crossing(backups: ServiceOptions['backups']) {
  const context = { service: 'shop', host: thisHost(), log: undefined };
  return copyable(resolveSetup({ discover: 'local', backups }, context) as never).backups!.storage;
}

test('[SERVICE-82] a storage in S3 crosses as its address, unless it has its own client', () => {
  const address = 's3://bucket/shop';
  assert.equal(crossing(s3Storage(address)), address);
  const backups = s3Storage(address, new S3Client({ region: 'us-east-1' }));
  assert.throws(() => crossing(backups), /the option `backups`/);
});

test('[SERVICE-81] a program that hangs gives its leadership away', async () => {
  await using project = new Project(SECRET);
  const leads = `await node.start();
    for await (const { signal } of node.leaderships()) {
      console.log('leads');
      while (!signal.aborted) {
        await new Promise((resolve) => setTimeout(resolve, 2_000));
        const { role, presentVoters } = node.status().node;
        if (role === 'leader' && presentVoters === 3) (console.log('hangs'), block());
      }
    }`;
  project.write('leads.mjs', PRELUDE + leads);
  const endpoints = await freeAddresses(3);
  const all = endpoints.map((HOLDFAST_LISTEN) => {
    const place = { HOLDFAST_DISCOVER: endpoints.join(), HOLDFAST_LISTEN };
    return project.start(['leads.mjs'], { ...place, ...THREAD, ...IN_MEMORY });
  });
  await project.init(endpoints);
  const leader = await until('a leader of three', () =>
    all.find(({ output }) => output.includes('hangs')),
  );
  for (const one of all) one.output = '';
  await until(
    () => `another leads: ${all.map(({ output }) => output).join('\n')}`,
    () => all.some((one) => one !== leader && /^leads$/m.test(one.output)),
  );
});

test('[SERVICE-81] a script exits by itself, and its blocked thread loses its lock', async () => {
  await using project = new Project();
  project.write(
    'script.mjs',
    `Error.stackTraceLimit = 0; ${PRELUDE} console.log(await node.registry.increment('count'));`,
  );
  const script = project.start(['script.mjs'], THREAD);
  assert.equal(await script.ended, 0, script.output);
  assert.match(script.output, /^1$/m);

  const [listen] = await freeAddresses(1);
  const hangs = `await node.start(); await node.registry.lock('held');
    console.log('holds'); block();`;
  project.write('hangs.mjs', PRELUDE + hangs);
  await prints(
    project.start(['hangs.mjs'], { ...THREAD, HOLDFAST_HTTP: listen, SESSION_TTL: '3s' }),
    /holds/,
  );
  await using client = await project.connect();
  await client.registry.lock('held', { wait: '1m' });
  const probe = fetch(`http://${listen}/livez`, { signal: AbortSignal.timeout(500) });
  await assert.rejects(probe, { name: 'TimeoutError' });
});

test('[SERVICE-81] a hung program fails its probe, also without the store', async () => {
  await using project = new Project();
  await project.serve(1);
  const file = join(holderFolder(join(project.path, '.holdfast/shop')), 'address');
  writeFileSync(file, JSON.stringify({ ...project.holder(), network: 'another' }));
  const [listen] = await freeAddresses(1);
  const hangs = `await node.start(); console.log('serves');
    process.on('SIGUSR2', () => { console.log('hangs'); block(); });`;
  project.write('hangs.mjs', PRELUDE + hangs);
  const other = project.start(['hangs.mjs'], { ...THREAD, HOLDFAST_HTTP: listen });
  await prints(other, /serves/);
  assert.equal((await fetch(`http://${listen}/livez`)).status, 200);
  process.kill(other.pid, 'SIGUSR2');
  await prints(other, /hangs/);
  const probe = fetch(`http://${listen}/livez`, { signal: AbortSignal.timeout(500) });
  await assert.rejects(probe, { name: 'TimeoutError' });
});

test("[SERVICE-80] the Worker's warnings pass the program's console, as pm2 needs", async () => {
  await using project = new Project();
  project.write('first.mjs', `${PRELUDE} await node.registry.put('key', ''); await node.stop();`);
  const backups = join(project.path, 'backups');
  assert.equal(await project.start(['first.mjs'], { HOLDFAST_BACKUPS: backups }).ended, 0);
  const capture = "console.error = (_, line) => console.log('captured', line);";
  project.write('next.mjs', `${PRELUDE} ${capture} await node.start();`);
  const restores = { ...THREAD, HOLDFAST_DATA: 'next', HOLDFAST_RESTORE: backups };
  await prints(project.start(['next.mjs'], restores), /^captured .* had no data/m);
});

test('[SERVICE-80] a reload turns the thread on and off, and loses no write or lock', async () => {
  await using project = new Project(SECRET);
  let running = await project.serve(2);
  for (const variables of [THREAD, {}]) {
    const next = [];
    for (const old of running) {
      next.push(project.start(undefined, variables));
      await project.untilWriting(next);
      old.kill('SIGTERM');
      assert.equal(await old.ended, 0, old.output);
    }
    running = next;
    await project.check(running);
  }
});

test('[SERVICE-80] a rolling deploy of replicas turns the thread on and off', async () => {
  await using project = new Project(SECRET);
  const endpoints = await freeAddresses(4);
  const start = (at: number, variables = {}) => {
    const place = { HOLDFAST_DISCOVER: endpoints.join(), HOLDFAST_LISTEN: endpoints[at % 4] };
    return project.start(undefined, { ...place, ...IN_MEMORY, ...variables });
  };
  const running = [0, 1, 2].map((at) => start(at));
  await project.init(endpoints);
  await project.untilWriting(running);
  for (let at = 3; at < 9; at++) {
    running.push(start(at, at < 6 ? THREAD : {}));
    await project.untilWriting(running);
    const old = running.shift()!;
    old.kill('SIGTERM');
    assert.equal(await old.ended, 0, old.output);
  }
  await project.check(running, () => connect({ endpoints, secret: SECRET, requestTimeout: '1m' }));
});

const preload = (name: string) => `import { isMainThread } from 'node:worker_threads';
  import { appendFileSync } from 'node:fs';
  if (!isMainThread) appendFileSync('events', '${name} ');`;

test('[SERVICE-83] the Worker has the options of Node.js, also from NODE_OPTIONS', async () => {
  await using project = new Project();
  project.write('flag.mjs', preload('flag'));
  project.write('variable.mjs', preload('variable'));
  const program = `${PRELUDE} console.log('count', String(await node.registry.increment('n')));`;
  const args = ['--import', './flag.mjs', '--input-type=module', '-e', program];
  const child = project.start(args, { ...THREAD, NODE_OPTIONS: '--import ./variable.mjs' });
  await prints(child, /^count 1$/m);
  assert.equal(readFileSync(join(project.path, 'events'), 'utf8'), 'variable flag ');
});
