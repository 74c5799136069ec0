import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { withVariables } from './support/variables.ts';
import { defineStateMachine, Holdfast, MemoryLogStore, testService } from '../../src/index.ts';
import type { ServiceOptions } from '../../src/index.ts';
import { freePorts } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { withInit } from './support/init.ts';

const secret = 'a secret that has more than 32 characters';
const entry = import.meta.resolve('holdfast');
let count = 0;

function serviceIn(t: TestContext, more: ServiceOptions = {}) {
  const data = mkdtempSync(join(tmpdir(), 'holdfast-service-'));
  const lines: string[] = [];
  const log = (level: string, line: string) => void lines.push(`${level}: ${line}`);
  const options = { data, log, discover: 'local', ...more };
  const node = Holdfast.service(`service-${++count}`, options);
  t.after(async () => {
    await Holdfast.service(node.name).stop({ handOver: 0 });
    rmSync(data, { recursive: true });
  });
  const warnings = () => lines.filter((line) => line.startsWith('warn'));
  return { node, data, options, lines, warnings };
}

/** Runs a program in an empty project, until it ends by itself. */
async function run(source: string, variables: Record<string, string> = {}) {
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-service-'));
  writeFileSync(join(cwd, 'package.json'), '{}');
  const code = `import { Holdfast, testService } from '${entry}';\n${source}`;
  const options = { cwd, env: { PATH: process.env['PATH'], ...variables }, timeout: 60_000 };
  try {
    const args = ['--input-type=module', '-e', code];
    const { stdout, stderr } = await promisify(execFile)(process.execPath, args, options);
    return { stdout, stderr, hasFiles: readdirSync(cwd).length > 1 };
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

const mailer = (isEdited = false) =>
  defineStateMachine<object, string, void, undefined, undefined, string>({
    name: 'mailer',
    state: () => ({}),
    apply: isEdited ? () => undefined : (_, mail, { effect }) => effect(mail),
  });

test('[SERVICE-1] a name has one service, which declaring does not start', async (t) => {
  const listeners = process.listenerCount('SIGTERM');
  const { node, data, options, warnings } = serviceIn(t, { machines: { mailer: mailer() } });
  node.jobs.cron('report', '* * * * * *', () => undefined);
  void node.machine(mailer()).effects(() => undefined);
  node.onShutdown(() => undefined);
  await new Promise(setImmediate);
  assert.deepEqual(node.status(), { phase: 'idle', mode: undefined, node: undefined });
  assert.deepEqual([readdirSync(data), process.listenerCount('SIGTERM')], [[], listeners]);

  assert.equal(Holdfast.service(node.name), node);
  assert.equal(Holdfast.service(node.name, { ...options, machines: { mailer: mailer() } }), node);
  assert.deepEqual(warnings(), []);
  const changed = { ...options, voters: 5, machines: { mailer: mailer(true) } };
  process.env['NODE_ENV'] = 'development';
  try {
    Holdfast.service(node.name, changed);
  } finally {
    delete process.env['NODE_ENV'];
  }
  assert.throws(() => Holdfast.service(node.name, changed), /this one changes voters/);
  assert.match(warnings().join(), /restart the process to change voters and the code of a state/);
  assert.throws(() => Holdfast.service('../shop'), /a name like 'shop'/);
  assert.throws(() => Holdfast.service('shop', { clusterName: 'a' } as never), /clusterName/);
});

test('[SERVICE-2] [SERVICE-7] calls start it in their order, and the data stay', async (t) => {
  const { node } = serviceIn(t);
  const aborted = new AbortController();
  const given = [{ timeout: 1 }, { signal: aborted.signal }];
  const ended = given.map((one) => node.registry.get('a', one).catch(({ code }) => code));
  aborted.abort();
  const event = node.registry.watch({ key: 'a' })[Symbol.asyncIterator]().next();
  const counts = [1, 2, 3].map(() => node.registry.increment('a', 1, { timeout: '1m' }));
  await Promise.all([node.start(), node.start()]);
  assert.deepEqual(await Promise.all([...counts, ...ended]), [1, 2, 3, 'timeout', 'aborted']);
  assert.equal((await event).value?.type, 'put');
  const leadership = (await node.leaderships().next()).value;

  await node.stop();
  assert.equal(leadership.signal.aborted, true);
  assert.equal(await node.stopped, undefined);
  await assert.rejects(node.start(), { code: 'stopped' });
  assert.equal(await Holdfast.service(node.name).registry.increment('a'), 4);
});

test('[SERVICE-2] calls get the error of a failed start, which can be repeated', async (t) => {
  const { node, data } = serviceIn(t);
  writeFileSync(join(data, 'holdfast-log'), '');
  await assert.rejects(node.registry.put('a', '1'), { code: 'data-directory' });
  await assert.rejects(node.start(), { code: 'data-directory' });
  rmSync(join(data, 'holdfast-log'));
  assert.equal(await node.registry.increment('a'), 1);
  await assert.rejects(serviceIn(t, { data }).node.start(), /give each its own `data`/);
  await assert.rejects(serviceIn(t, { store: new MemoryLogStore() }).node.start(), /share memory/);
});

test('[SERVICE-3] a handler replaces the earlier one, whose job finishes first', async () => {
  const node = testService({ now: new Date('2030-01-01T00:30Z'), patience: 0 });
  const runs: string[] = [];
  let finish!: () => void;
  const queue = node.jobs.queue('mails');
  const slow = () => new Promise<void>((done) => (finish = done)).then(() => runs.push('old'));
  const old = queue.work(slow, { concurrency: 1 });
  node.jobs.cron('report', '0 1 * * *', () => runs.push('old report'));
  await Promise.all([queue.add(1), queue.add(2), node.advance()]);
  queue.work(() => runs.push('new'), { concurrency: 1 });
  node.jobs.cron('report', '0 2 * * *', ({ due }) => runs.push(`report ${due.getUTCHours()}`));
  await old.stop();
  await node.advance('1s');
  finish();
  await node.advance('3h');
  assert.deepEqual(runs, ['old', 'new', 'report 2']);
});

test('[SERVICE-3] the newest handler of effects runs, with a reloaded definition', async (t) => {
  const { node } = serviceIn(t, { machines: { mailer: mailer() } });
  const sent: string[] = [];
  const declare = (version: number) =>
    node.machine(mailer()).effects((mail) => void sent.push(`${version} ${mail}`));
  const first = declare(1);
  await node.machine(mailer()).propose('a');
  await until('the first effect', () => sent.length === 1);
  const second = declare(2);
  void declare(3);
  await Promise.all([first, second]);
  await node.machine(mailer()).propose('b');
  await until('the second effect', () => sent.length === 2);
  assert.deepEqual(sent, ['1 a', '3 b']);
});

test('[SERVICE-4] an option overrides its variable, and an empty variable is none', () => {
  const variables = {
    HOLDFAST_DISCOVER: ' a:1, b:1\n',
    HOLDFAST_ZONE: 'one',
    HOLDFAST_DATA: '',
    HOLDFAST_MAY_LOSE_DATA: 'true',
    HOLDFAST_HTTP: '[::]:7401',
    HOLDFAST_SECRET: secret,
  };
  assert.deepEqual(withVariables({ zone: 'two', discover: undefined }, variables), {
    discover: ['a:1', 'b:1'],
    zone: 'two',
    mayLoseData: true,
    http: { listen: '[::]:7401' },
    secret,
  });
  const elsewhere = { HOLDFAST_ENDPOINTS: 'a:1' };
  assert.equal(withVariables({ discover: 'local' }, elsewhere).endpoints, undefined);
  assert.throws(() => withVariables({}, { HOLDFAST_INSECURE: 'flase' }), /true or false/);
});

test('[SERVICE-4] a replica serves a client, whose handlers wait for start', async (t) => {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const inMemory = { data: undefined, mayLoseData: true, voters: 1 };
  const { node, lines } = serviceIn(t, { discover: [address], secret, ...inMemory });
  await withInit(node.start(), [address], { clusterName: node.name, secret });
  assert.equal(node.status().mode, 'replica');
  assert.equal(node.status().node?.store, 'memory');
  assert.match(lines[0]!, /is one of the replicas at .*, with its data in memory/);
  const { stdout, stderr, hasFiles } = await run(
    `const node = Holdfast.service('${node.name}');
    const queue = node.jobs.queue('mails');
    const done = new Promise((resolve) => queue.work(resolve));
    await node.start().catch(({ message }) => console.log(/set HOLDFAST_ENDPOINTS/.test(message)));
    process.env.HOLDFAST_ENDPOINTS = '${address}';
    await queue.add('mail');
    await new Promise((resolve) => setTimeout(resolve, 200));
    console.log((await node.jobs.list())[0].state);
    await node.start();
    console.log(await done);
    await node.stop();`,
    {
      HOLDFAST_DISCOVER: address,
      HOLDFAST_LISTEN: address,
      HOLDFAST_SECRET: secret,
      HOLDFAST_MAY_LOSE_DATA: 'true',
    },
  );
  assert.deepEqual([stdout, hasFiles], ['true\nwaiting\nmail\n', false]);
  assert.match(stderr, /is a client of the cluster at/);
});

test('[SERVICE-5] production needs a chosen place, and a closed port', async (t) => {
  const platforms = ['KUBERNETES_SERVICE_HOST', 'K_SERVICE', 'DYNO', 'AWS_LAMBDA_FUNCTION_NAME'];
  for (const name of ['NODE_ENV', 'HOLDFAST_SECRET', ...platforms]) {
    const variables = { [name]: 'production', HOLDFAST_DATA: '/data', HOLDFAST_DISCOVER: '' };
    assert.throws(
      () => withVariables({}, variables),
      new RegExp(`(${name}|a secret).*set HOLDFAST_DISCOVER`),
    );
    assert.equal(withVariables({}, { ...variables, HOLDFAST_DISCOVER: 'local' }).discover, 'local');
  }
  const open = { discover: ['127.0.0.1:7400'], listen: '0.0.0.0:7400' };
  await assert.rejects(serviceIn(t, open).node.start(), /HOLDFAST_SECRET/);
});

test('[SERVICE-6] [SERVICE-8] a build, a test and a forgotten start all exit', async () => {
  const { stdout, stderr, hasFiles } = await run(`
    Holdfast.service('forgotten').jobs.cron('report', '* * * * *', () => {});
    await testService().registry.acquire('lock');
    process.env.NEXT_PHASE = 'phase-production-build';
    const node = Holdfast.service('built');
    node.jobs.cron('report', '* * * * *', () => {});
    await node.start();
    await node.registry.put('a', '1').catch(({ message }) => console.log(message));`);
  assert.match(stdout, /a build does not use the cluster/);
  assert.deepEqual(stderr.match(/the jobs of \w+ do not run/g), [
    'the jobs of forgotten do not run',
  ]);
  assert.equal(hasFiles, false);
});

test('[SERVICE-5] HOLDFAST_LOG_LEVEL shows more lines without the option log', async () => {
  const program = "await Holdfast.service('shop').registry.put('a', '1');";
  const { stderr } = await run(program, { HOLDFAST_LOG_LEVEL: 'info' });
  assert.match(stderr, /holdfast: info: .*is the leader/);
  assert.doesNotMatch(stderr, /holdfast: debug/);
});

test('[SERVICE-7] a stop at any moment of the start leaves nothing open', async () => {
  const [own, absent] = await freePorts(2);
  const { stdout } = await run(`
    const waits = { discover: ['127.0.0.1:${own}', '127.0.0.1:${absent}'], mayLoseData: true };
    for (const options of [{}, waits]) for (const ms of [0, 1, 5, 20, 60]) {
      const node = Holdfast.service('shop', options);
      node.jobs.cron('report', '* * * * * *', () => {});
      const calls = Promise.allSettled([node.start(), node.registry.acquire('a')]);
      if (ms > 0) await new Promise((resolve) => setTimeout(resolve, ms));
      await Promise.all([node.stop(), node.stop(), calls]);
      console.log(node.status().phase, process.listenerCount('SIGTERM'));
    }`);
  assert.equal(stdout, 'stopped 0\n'.repeat(10));
});
