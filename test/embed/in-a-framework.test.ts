/** What frameworks do to a process: copies of the package, reloads, and listeners of signals. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { readsJson } from '../../src/client/values/codecs.ts';
import * as own from '../../src/index.ts';
import { localPortsOf } from '../../src/client/link/discovery.ts';
import { freeRange } from '../support/ports.ts';
import { failure } from './support/failure.ts';
import { Program } from './support/signalled-program.ts';
import { withInit } from './support/init.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-copy-'));
after(() => rmSync(directory, { recursive: true }));
const filter = (path: string) => !/\.(?:ts|map|tsbuildinfo)$/.test(path);
for (const path of ['dist/src', 'dist/adapters', 'package.json'])
  cpSync(path, join(directory, path), { recursive: true, filter });
symlinkSync(resolve('node_modules'), join(directory, 'node_modules'));
const COPY = pathToFileURL(join(directory, 'dist/src/index.js')).href;
const copy = (await import(COPY)) as typeof own;

test('[FRAMEWORK-1] errors pass instanceof in another copy, and subclasses stay distinct', () => {
  assert.notEqual(copy.HoldfastError, own.HoldfastError);
  class Bounced extends own.PermanentError {}
  class Blocked extends own.PermanentError {}
  const classes = [own.HoldfastError, own.PermanentError, Bounced, Blocked];
  const classesOf = (value: unknown) => classes.filter((one) => value instanceof one);
  assert.deepEqual(classesOf(new copy.HoldfastError('locked', '')), [own.HoldfastError]);
  assert.deepEqual(classesOf(new copy.PermanentError()), [own.PermanentError]);
  assert.deepEqual(classesOf(new Bounced()), [own.PermanentError, Bounced]);
  assert.ok(new Bounced() instanceof copy.PermanentError);
  const named = Object.assign(new Error(), { name: 'HoldfastError', code: 'locked' });
  for (const other of [named, null, undefined, 'locked', Object.create(null)])
    assert.deepEqual(classesOf(other), []);
});

test("[FRAMEWORK-1] another copy's PermanentError ends the attempts of a job", async () => {
  const jobs = own.testJobs();
  let runs = 0;
  jobs.queue('mails').work(() => Promise.reject(new copy.PermanentError(`run ${++runs}`)));
  await jobs.queue('mails').add({});
  await jobs.advance('1d');
  assert.equal(runs, 1);
});

const names = ({ defineStateMachine, StateMap }: typeof own) =>
  defineStateMachine({
    name: 'names',
    writes: ['names/'],
    state: () => ({ seen: new StateMap<string, boolean>() }),
    apply({ seen }, name: string, { keys }) {
      seen.set(name, true);
      keys.put(`names/${name}`, name);
    },
    query: ({ seen }) => seen.size,
  });

test('[FRAMEWORK-2] a node takes what another copy has made', async () => {
  const options = { store: new copy.MemoryLogStore(), machines: { names: names(copy) } };
  await using node = await own.Holdfast.start({ id: 'a', listen: '127.0.0.1:0', ...options });
  const { registry } = node;
  const lock = await registry.acquire('names/eve');
  await registry
    .txn()
    .if(copy.compare.held(lock), copy.compare.absent('rate'))
    .then(copy.op.txn(copy.branches().then(copy.op.put('rate', [7]))))
    .then(await node.machine(names(copy)).op('ada'))
    .commit();
  assert.deepEqual((await registry.get('rate'))?.as(copy.codecs.json), [7]);
  assert.ok(readsJson(copy.codecs.json));
  for (const machine of [own, copy].map((one) => node.machine(names(one)))) {
    await using session = await registry.openSession();
    assert.equal((await failure(machine.propose('eve', { session }))).code, 'locked');
    assert.equal(await machine.query(), 1);
  }
});

test('[FRAMEWORK-2] a definition with the StateMap of another copy is rejected', () => {
  const mixed = names({ ...own, StateMap: copy.StateMap });
  assert.throws(() => mixed.create(), { code: 'invalid-argument', message: /StateMap/ });
});

test('[FRAMEWORK-3] the nodes of two copies shut down together', async () => {
  await using program = new Program(`
    const copy = await import('${COPY}');
    const first = await Holdfast.start({ ...alone(), shutdown: true });
    const second = await copy.Holdfast.start({ ...alone(), shutdown: true });
    second.onShutdown(async () => {
      await new Promise((resolve) => setTimeout(resolve, 300));
      say('count', await first.registry.increment('count'));
    });
    say('started');`);
  await program.signalAt('started');
  assert.deepEqual([await program.said('count'), await program.ended], ['1', 0]);
  assert.equal(program.errors, '');
});

test('[FRAMEWORK-4] a second replica of one cluster in a process causes a warning', async () => {
  const discover = await freeRange();
  await using program = new Program(`
    const copy = await import('${COPY}');
    const options = () => ({
      clusterName: 'shop', discover: '${discover}', voters: 1,
      handOver: '100ms', store: new MemoryLogStore(), shutdown: true,
    });
    process.on('warning', ({ code }) => say(code));
    const first = options();
    await (await Holdfast.start(first)).stop();
    await Holdfast.start(first);
    await new Promise(setImmediate);
    say('restarted');
    await copy.Holdfast.start(options());
    setImmediate(() => process.exit());`);
  await withInit(program.ended, localPortsOf(discover)!, { clusterName: 'shop' });
  assert.deepEqual(program.lines, ['restarted', 'HOLDFAST_SECOND_START'], program.errors);
  assert.match(program.errors, /Use Holdfast\.service/);
});

for (const [setting, remedy] of [
  ['', /in node\.afterShutdown/],
  ["process.env.NEXT_RUNTIME = 'nodejs';", /NEXT_MANUAL_SIG_HANDLE=true/],
  ['globalThis._importMeta_ = {};', /NITRO_SHUTDOWN_NO_FORCE_EXIT=1/],
] as const) {
  test(`[SHUTDOWN-20] another listener and its exit are reported: ${remedy.source}`, async () => {
    await using program = new Program(`${setting}
      const cleanup = () => process.nextTick(process.exit, 143);
      process.on('SIGTERM', cleanup).on('SIGINT', cleanup).on('SIGHUP', () => {});
      process.on('SIGTERM', () => process.listeners('SIGTERM').length === 1 && process.exit());
      await Holdfast.start({ ...alone(), shutdown: true, logLevel: 'warn', log: say });
      say('started');`);
    await program.signalAt('started');
    assert.equal(await program.ended, 143);
    const [warning, started, error, ...rest] = program.lines;
    assert.deepEqual([started, rest], ['started', []]);
    assert.match(warning!, /^warn SIGTERM has another listener, `cleanup`/);
    assert.match(error!, /^error process\.exit\(143\) has cut the shutdown short/);
    for (const line of [warning, error]) assert.match(line!, remedy);
  });
}

test('[SHUTDOWN-20] a development server may exit without a report', async () => {
  await using program = new Program(`
    process.env.NODE_ENV = 'development';
    process.on('SIGTERM', () => process.nextTick(process.exit, 143));
    await Holdfast.start({ ...alone(), shutdown: true });
    say('started');`);
  await program.signalAt('started');
  assert.deepEqual([await program.ended, program.errors], [143, '']);
});
