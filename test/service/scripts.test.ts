/** Scripts, tests and other short or unfit processes of a service. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { runInit } from '../support/init.ts';
import { freeAddresses } from '../support/ports.ts';
import { testInThirds } from '../support/thirds.ts';
import { untilWith } from '../support/until.ts';

const test = testInThirds();
const until = untilWith({ withinMs: 90_000 });
const SECRET = { HOLDFAST_DISCOVER: 'local', HOLDFAST_SECRET: 's'.repeat(32) };
/** Production may begin in the project's folder. */
const IN_PROJECT = { HOLDFAST_DISCOVER: 'local', HOLDFAST_MAY_LOSE_DATA: 'true' };
const LONE_REPLICA = { HOLDFAST_MAY_LOSE_DATA: 'true', HOLDFAST_VOTERS: '1' };
const entry = import.meta.resolve('holdfast');
const MODULE = `import { Holdfast, defineStateMachine } from '${entry}';
  import { setTimeout as sleep } from 'node:timers/promises';
  import { untilWith } from '${new URL('../support/until.js', import.meta.url).href}';
  const until = untilWith({ withinMs: 90_000, everyMs: 50 });
  const version = Number(process.env.VERSION ?? 1);
  const own = defineStateMachine({ name: 'own', version, state: () => ({}), apply() {} });
  const node = Holdfast.service('shop', { machines: { own } });
  const { registry } = node;
  const mails = node.jobs.queue('mails');
  mails.work((mail) => console.log('sends', mail));`;
const SERVER = "await node.start(); await registry.put('up', ''); console.log('ready');";
const TRY_START = 'await node.start().catch(({ message }) => console.log(message));';

function project(t: TestContext) {
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-scripts-'));
  writeFileSync(join(cwd, 'package.json'), '{}');
  const kills: (() => Promise<unknown>)[] = [];
  t.after(async () => {
    await Promise.all(kills.map((kill) => kill()));
    rmSync(cwd, { recursive: true });
  });
  const start = (source: string, variables = {}) => {
    const env = { PATH: process.env['PATH'], ...variables };
    const args = ['--input-type=module', '-e', MODULE + source];
    const child = spawn(process.execPath, args, { cwd, env });
    const closed = once(child, 'close');
    const seen = { out: '', err: '', hasEnded: false };
    void closed.then(() => (seen.hasEnded = true));
    child.stdout.on('data', (text) => (seen.out += text));
    child.stderr.on('data', (text) => (seen.err += text));
    const kill = (signal: NodeJS.Signals = 'SIGKILL') => (child.kill(signal), closed);
    kills.push(kill);
    const prints = (text: string) =>
      until(
        () => `${text} in ${seen.out}${seen.err}`,
        () => seen.out.includes(text),
      );
    return { seen, kill, prints };
  };
  /** Resolves to the output of a program that ends by itself. */
  const run = async (source: string, variables = {}) => {
    const { seen } = start(source, variables);
    await until(
      () => `its end, after ${seen.out}${seen.err}`,
      () => seen.hasEnded,
    );
    assert.doesNotMatch(seen.err, /Error|do not run/);
    return seen.out.trim();
  };
  return { cwd, start, run };
}

describe('processes of a service', { concurrency: 2 }, () => {
  test('[SERVICE-9] a script runs no job, outlasts its waits, and then exits', async (t) => {
    const { start, run } = project(t);
    const adds = `await mails.add('a'); await sleep(200);
      console.log((await node.jobs.list()).length);`;
    const saves = { ...SECRET, HOLDFAST_BACKUPS: 'backups' };
    assert.equal(await run(adds, saves), '1');
    assert.equal(await run(adds, { NODE_ENV: 'test' }), '1');
    const holds = `await registry.withLock('a', async () => {
      console.log('holds');
      await until('a waiter', async () => (await registry.lockQueue('a')).length > 1);
      await sleep(3000);
    });`;
    const server = start(SERVER + holds, saves);
    await Promise.all([server.prints('sends a'), server.prints('holds')]);
    const waits = "registry.withLock('a', () => console.log('got it'));";
    assert.equal(await run(waits, saves), 'got it');
    assert.equal(server.seen.hasEnded, false);
  });

  test('[SERVICE-10] a killed script loses its lock, though only short ones follow', async (t) => {
    const { run } = project(t);
    await run(`await registry.put('short', '', { ttl: '3s' });
      await registry.put('long', '', { ttl: '1h' });
      for (const ttl of ['3s', '12s', '1h']) await registry.acquire(ttl, { ttl });
      process.kill(process.pid, 'SIGKILL');`);
    const lists = `const { locks } = await registry.locks();
      const { records } = await registry.list();
      console.log(...locks.map(({ name }) => name), ...records.map(({ key }) => key));`;
    await sleep(4_200);
    assert.match(await run(lists), /^(12s )?1h long$/);
    await until('the pauses add up', async () => (await run(lists)) === '1h long');
  });

  test('[SERVICE-11] a process that could not take over fails its start', async (t) => {
    const { start, run } = project(t);
    const holder = start(SERVER, { ...SECRET, ...IN_PROJECT, VERSION: 2 });
    await holder.prints('ready');
    const reads = "await registry.get('a').catch(({ message }) => console.log(message));";
    assert.match(await run(reads + 'node.stop()'), /with a secret, and this one has none/);
    assert.match(
      await run(TRY_START + 'node.stop()', SECRET),
      /need version 2 of the state machine own/,
    );
    const next = start(SERVER, { VERSION: 2, HOLDFAST_INSECURE: 'true' });
    await until('the reason', () => /start of shop waits.* with a secret/.test(next.seen.err));
    await holder.kill();
    await next.prints('ready');
  });

  test("[SERVICE-9] a script finds its project's store, and fails at a signal", async (t) => {
    const { start, cwd } = project(t);
    const script = start(`process.argv[1] = process.cwd() + '/bin/cron.mjs';
      process.chdir('..');
      await registry.put('a', '');
      console.log('ready');
      await sleep(90_000);`);
    await script.prints('ready');
    assert.ok(readdirSync(cwd).includes('.holdfast'));
    assert.deepEqual(await script.kill('SIGTERM'), [143, null]);
  });
});

describe('a service in development', { concurrency: 2 }, () => {
  for (const signal of ['SIGCONT', 'SIGKILL'] as const) {
    test(`[SHARE-4] a lock outlasts a paused holder that gets ${signal}`, async (t) => {
      const { start, run } = project(t);
      const holder = start(SERVER);
      await holder.prints('ready');
      const other = start(`await node.start();
        const { signal } = await registry.acquire('a', { ttl: '6s' });
        signal.addEventListener('abort', () => console.log('lost'));
        console.log('holds');`);
      await other.prints('holds');
      void holder.kill('SIGSTOP');
      await sleep(8_500);
      void holder.kill(signal);
      await sleep(1_000);
      const tries = `const got = registry.withLock('a', { try: true }, () => 'got it');
        console.log(await got.catch(({ code }) => code));`;
      assert.equal(await run(tries), 'locked');
      assert.equal(other.seen.out, 'holds\n');
      await other.kill();
      await until('the notes run out', async () => (await run(tries)) === 'got it');
    });
  }

  test('[SERVICE-9] each run of a test begins empty, and leaves no file', async (t) => {
    const { run, cwd } = project(t);
    const counts = "console.log(await registry.increment('n'));";
    for (const _ of [1, 2]) assert.equal(await run(counts, { NODE_ENV: 'test', TMPDIR: cwd }), '1');
    const ofNode = { NODE_TEST_CONTEXT: 'child', TMPDIR: cwd };
    assert.equal(await run(`process.argv[1] = 'a.test.js'; ${counts}`, ofNode), '1');
    assert.deepEqual(readdirSync(cwd), ['package.json']);
  });
});

describe('a development server', { concurrency: 2 }, () => {
  test('[SERVICE-3] a job that an edited module has dropped stops', async (t) => {
    const { start } = project(t);
    const source = `const { writeFileSync } = await import('node:fs');
      Object.assign(globalThis, { service: Holdfast.service, ran: [] });
      let saves = 0;
      async function save(file, ...names) {
        await sleep(20);
        writeFileSync(file, \`const { jobs } = service('shop');
          export const declare = (name) => jobs.queue(name).work(() => ran.push(name));
          for (const name of \${JSON.stringify(names)}) await declare(name);\`);
        return await import(\`./\${file}?\${saves++}\`);
      }
      await node.start();
      await save('a.mjs', 'kept', 'old');
      (await save('b.mjs', 'other')).declare('later');
      await save('c.mjs', 'last');
      await save('a.mjs', 'new', 'kept');
      await save('c.mjs');
      await sleep(1_100);
      for (const name of ['old', 'last', 'kept', 'other', 'later', 'new'])
        await node.jobs.queue(name).add(1);
      await until('four runs', () => ran.length >= 4);
      console.log(ran.sort().join(), 'ran');`;
    const server = start(source, { NODE_ENV: 'development' });
    await server.prints('kept,later,new,other ran');
    assert.deepEqual(server.seen.err.match(/\w+(?= stops, since)/g), ['old', 'last']);
  });

  test('[SERVICE-4] under `vite dev` the variables of .env files count', async (t) => {
    const { run, cwd } = project(t);
    writeFileSync(join(cwd, '.env'), '\uFEFFHOLDFAST_DATA="shared"\r\nOTHER=1\r\n');
    writeFileSync(join(cwd, '.env.staging.local'), 'HOLDFAST_DATA=own # mine');
    for (const [command, folder, variables] of [
      ['server.js', '.holdfast', {}],
      ['vite dev', 'given', { HOLDFAST_DATA: 'given' }],
      ['vite.js --mode staging', 'own', {}],
      ['vite dev', 'shared', {}],
    ] as const) {
      const source = `process.argv.push(...'${command}'.split(' ')); await registry.get('k');`;
      await run(source, { NODE_ENV: 'development', ...variables });
      assert.ok(readdirSync(cwd).includes(folder), command);
    }
  });
});

describe('the start and the end of a server', { concurrency: 2 }, () => {
  test("[SERVICE-5] SvelteKit's built server counts as production", async (t) => {
    const { run, cwd } = project(t);
    mkdirSync(join(cwd, 'build/client/_app'), { recursive: true });
    writeFileSync(join(cwd, 'build/handler.js'), '');
    const starts = `process.argv[1] = 'build'; ${TRY_START} node.stop();`;
    assert.match(await run(starts), /build of SvelteKit, so set HOLDFAST_DISCOVER/);
  });

  test('[SERVICE-5] `vite preview` is production only where others can reach it', async (t) => {
    const { run } = project(t);
    const preview = (flags: string, variables = {}) =>
      run(`process.argv.push('vite', 'preview', ${flags}); ${TRY_START} node.stop();`, {
        NODE_ENV: 'production',
        ...variables,
      });
    assert.doesNotMatch(await preview(''), /HOLDFAST_/);
    assert.match(await preview("'--host'"), /so set HOLDFAST_DISCOVER/);
    assert.match(await preview('', { DYNO: 'web.1' }), /so set HOLDFAST_DISCOVER/);
  });

  test('[SHUTDOWN-21] cleanup follows drains, jobs and the final backup', async (t) => {
    const source = `import { readdirSync } from 'node:fs';
      node.afterShutdown(() => Promise.reject(new Error('a broken pool')));
      node.afterShutdown(async () => {
        const hasFinal = readdirSync('backups').some((name) => name.includes('final'));
        await sleep(100);
        console.log('closes', hasFinal);
      });
      const draining = new Promise((resolve) => node.onShutdown(resolve));
      mails.work(async () => {
        console.log('begins');
        await draining.then(() => sleep(500));
        console.log('ends');
      });
      await node.start();
      await mails.add('a');`;
    for (const HOLDFAST_DISCOVER of ['local', ...(await freeAddresses(1))]) {
      const variables = { ...LONE_REPLICA, HOLDFAST_DISCOVER, HOLDFAST_BACKUPS: 'backups' };
      const server = project(t).start(source, variables);
      await server.prints('begins');
      assert.deepEqual(await server.kill('SIGTERM'), [1, null]);
      assert.equal(server.seen.out, 'begins\nends\ncloses true\n');
      assert.match(server.seen.err, /afterShutdown: a broken pool/);
    }
  });
});

describe('candidates of a service', { concurrency: 2 }, () => {
  const leads = `const lead = (who) => registry.election('boss').lead(who, async ({ signal }) => {
    console.log(who, 'leads');
    await until('the end', () => signal.aborted);
    await sleep(who === 'new' ? 3000 : 0);
    console.log(who, 'ends');
  });
  lead('old');`;

  test('[LOCK-303] neither a script nor a build leads', async (t) => {
    const { run } = project(t);
    assert.equal(await run(`${leads} await registry.put('a', ''); await sleep(300);`), '');
    assert.equal(await run(leads + TRY_START, { NEXT_PHASE: 'phase-production-build' }), '');
  });

  test('[LOCK-303] a second call replaces the first, and a shutdown drains it', async (t) => {
    const { start, run } = project(t);
    const server = start(`${leads} process.on('SIGUSR2', () => lead('new')); await node.start();`);
    await server.prints('old leads');
    void server.kill('SIGUSR2');
    await server.prints('new leads');
    assert.deepEqual(await server.kill('SIGTERM'), [0, null]);
    assert.equal(server.seen.out, 'old leads\nold ends\nnew leads\nnew ends\n');
    assert.equal(await run("console.log((await registry.lockQueue('boss')).length)"), '0');
  });
});

describe('deploys of a service', { concurrency: 2 }, () => {
  test('[SERVICE-11] production can roll a new version back', async (t) => {
    const { run } = project(t);
    const works = `${TRY_START} await sleep(500); await node.stop();`;
    const production = { NODE_ENV: 'production', ...IN_PROJECT };
    assert.equal(await run('await node.machine(own).propose(1);', production), '');
    for (const VERSION of [2, 1]) assert.equal(await run(works, { ...production, VERSION }), '');
    await run(`await registry.put('a', ''); ${works}`, { VERSION: 2 });
    assert.match(await run(works), /cannot use the data in .* delete that folder/);
  });

  test('[SERVICE-11] an empty store follows restore', async (t) => {
    const { run, cwd } = project(t);
    const counts = "console.log(await registry.increment('n').catch(({ message }) => message));";
    assert.equal(await run(counts, { HOLDFAST_BACKUPS: 'backups' }), '1');
    const file = readdirSync(join(cwd, 'backups')).find((name) => name.includes('final'));
    const restores = { HOLDFAST_DATA: 'new', HOLDFAST_RESTORE: `backups/${file}` };
    assert.equal(await run(counts, restores), '2');
    assert.equal(await run(counts, restores), '3');
  });
});

describe('the end of a process of a service', { concurrency: 2 }, () => {
  test('[SHUTDOWN-30] SIGTERM lets a payment under a lock finish and release it', async (t) => {
    const { start, run } = project(t);
    const server = start(`await node.start();
      await registry.withLock('payments/7', async ({ signal }) => {
        console.log('charged');
        await new Promise((resolve) => node.onShutdown(resolve));
        await sleep(300, undefined, { signal });
        console.log('marked', await registry.increment('paid'));
      });`);
    await server.prints('charged');
    assert.deepEqual(await server.kill('SIGTERM'), [0, null]);
    assert.equal(server.seen.out, 'charged\nmarked 1\n');
    assert.equal(await run("console.log((await registry.lockQueue('payments/7')).length)"), '0');
  });

  test('[SERVICE-12] a later listener of SIGTERM is named, and finishes', async (t) => {
    const server = project(t).start(`${SERVER}
      process.once('SIGTERM', async function flush() {
        await sleep(4000);
        console.log('flushed');
      });
      await registry.withLock('a', async () => {
        console.log('holds');
        await sleep(3000);
        console.log('writes', await registry.increment('n'));
      });`);
    await server.prints('holds');
    await until('the warning', () => server.seen.err.includes('another listener, `flush`'));
    assert.deepEqual(await server.kill('SIGTERM'), [0, null]);
    assert.match(server.seen.out, /^(?=.*writes 1)(?=.*flushed)/s);
  });

  test('[SERVICE-4] a client follows replicas that have begun again, and exits', async (t) => {
    const { start } = project(t);
    const [address = ''] = await freeAddresses(1);
    const deploy = async () => {
      const replica = start(SERVER, { ...LONE_REPLICA, HOLDFAST_DISCOVER: address });
      await runInit({ discover: address, cluster: 'shop' });
      return replica;
    };
    const early = start(SERVER, { HOLDFAST_ENDPOINTS: address });
    await until('it waits', () => early.seen.err.includes('the start of shop waits'));
    const first = await deploy();
    await early.prints('ready');
    const client = start(
      `const token = () => registry.withLock('a', (lock) => lock.token);
      const before = await token();
      await registry.put('old', '');
      console.log('ready');
      await until('a new cluster', async () => !(await registry.get('old').catch(() => true)));
      console.log('grows', (await token()) > before);`,
      { HOLDFAST_ENDPOINTS: address },
    );
    await client.prints('ready');
    await first.kill();
    await deploy();
    await client.prints('grows true');
    await until('its end', () => client.seen.hasEnded);
  });
});

test("[SERVICE-9] each store starts where Error is not Node's own, as in Jest", async (t) => {
  const source = `globalThis.Error = (await import('node:vm')).runInNewContext('Error');
      await node.start();
      console.log(await registry.increment('starts'));
      await node.stop();`;
  for (const HOLDFAST_STORE of ['file', 'sqlite', 'level']) {
    const { run } = project(t);
    assert.equal(await run(source, { HOLDFAST_STORE }), '1');
    assert.equal(await run(source, { HOLDFAST_STORE }), '2');
  }
});
