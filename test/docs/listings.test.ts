/** Listings of the manual also work beyond one page of results, and end when their node stops. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { inPackage } from './compile.ts';
import { blocksOf } from './pages.ts';

const START = `import { Holdfast, MemoryLogStore } from 'holdfast';
const node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() });
const { registry } = node;`;

/** Returns the listing of a how-to page that contains `part`. */
function listing(page: string, part: string): string {
  const blocks = blocksOf(`docs/developers/how-to/${page}.md`);
  return blocks.find(({ text }) => text.includes(part))?.text ?? assert.fail(`no ${part}`);
}

/** Runs the parts as one program, and returns the lines that it prints. */
function linesOf(...parts: readonly string[]): Promise<string[]> {
  return inPackage(async (directory) => {
    const file = join(directory, 'program.mjs');
    writeFileSync(file, parts.join('\n'));
    const options = { cwd: directory, timeout: 30_000, killSignal: 'SIGKILL' } as const;
    const { stdout } = await promisify(execFile)(process.execPath, [file], options);
    return stdout.trimEnd().split('\n');
  });
}

test('listing before a watch sees the keys of every page', async () => {
  const fill = 'for (let i = 0; i < 150; i++) await registry.put(`orders/x${i}`, "x".repeat(2e4));';
  const program = listing('watches', 'before the watch begins')
    .replace("await registry.put('orders/1'", `${fill}\n$&`)
    .replace('there is ${record.key}: ${record.text()}', 'there is');
  const lines = await linesOf(program);
  assert.equal(lines.filter((line) => line === 'there is').length, 151);
  assert.ok(lines.includes('put orders/2: sail'));
});

test('the list of locks goes through every page', async () => {
  const lines = await linesOf(
    START,
    'const session = await registry.openSession();',
    'for (let i = 0; i < 5; i++) await session.lock(`jobs/${i}`);',
    listing('locks', 'registry.locks(').replace("prefix: 'jobs/'", '$&, limit: 2'),
    'await node.stop();',
  );
  assert.deepEqual(
    lines.map((line) => line.split(' ')[0]),
    ['jobs/0', 'jobs/1', 'jobs/2', 'jobs/3', 'jobs/4'],
  );
});

test('every dead letter is retried once, also if it fails again', async () => {
  const lines = await linesOf(
    START,
    `const mails = node.jobs.queue('mails');
    const untilDead = async () => {
      while ((await node.jobs.list({ state: 'dead', limit: 500 })).length < 150) {
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    };
    await Promise.all(Array.from({ length: 150 }, (_, i) => mails.add(i)));
    let runs = 0;
    mails.work(() => { runs++; throw new Error('no'); }, { attempts: 1, onError() {} });
    await untilDead();`,
    listing('jobs', 'node.jobs.retry('),
    'await untilDead(); console.log(runs); await node.stop();',
  );
  assert.deepEqual(lines, ['300']);
});

test('a worker closes the session of a failed put, retries, and ends at a stop', async () => {
  const lines = await linesOf(
    START,
    listing('sessions', 'function register'),
    `const lock = await registry.acquire('workers/7');
    const watch = registry.watch({ key: 'workers/7', from: 1, events: 'put' });
    const before = (await registry.sessions()).length;
    console.error = () => void lock.unlock();
    const registered = register(7);
    for await (const { record } of watch) if (record.text() === 'up') break;
    console.log((await registry.sessions()).length - before);
    await node.stop();
    await registered;`,
  );
  // The worker's one session has replaced that of the lock.
  assert.deepEqual(lines, ['0']);
});

test('the listings about keys and schedules of jobs do what their pages say', async () => {
  const lines = await linesOf(
    START,
    "const [mails, to] = [node.jobs.queue('mails'), 'ada'];",
    "const send = () => console.log('sent');",
    listing('debounce', 'moves the reminder'),
    listing('debounce', 'digest/'),
    'for (const { key, rule } of await node.jobs.list()) console.log(key, rule.cron);',
    listing('migrate-jobs', 'task.stop').replace(
      'await task.stop',
      `await node.jobs.runNow('report');
      while ((await node.jobs.list({ queue: 'report' })).length > 0);
      $&`,
    ),
    'console.log((await node.jobs.schedules())[0].isDormant); await node.stop();',
  );
  assert.deepEqual(lines, ['waiting', 'digest/ada 0 8 * * 1', 'sent', 'true']);
});

const TEST_SERVICE = `import { testService } from 'holdfast';
const node = testService();
const { registry } = node;`;

test('the debounced job runs once, after the last change', async () => {
  const lines = await linesOf(
    TEST_SERVICE,
    listing('debounce', 'productChanged'),
    `for (let i = 0; i < 3; i++) await productChanged(7).then(() => node.advance('29s'));
    console.log('quiet');
    await node.advance('2s');`,
  );
  assert.deepEqual(lines, ['quiet', 'indexes product 7']);
});

test('two payments of one order charge once', async () => {
  const lines = await linesOf(
    TEST_SERVICE,
    `const paid = new Set();
    const orders = { isPaid: async (id) => paid.has(id), markPaid: async (id) => paid.add(id) };
    const charge = async (id, { idempotencyKey }) => console.log(idempotencyKey);`,
    listing('locks', 'function pay'),
    'await Promise.all([pay(7), pay(7)]);',
  );
  assert.deepEqual(lines, ['order-7']);
});

test('the unit tests of a job and a lock pass in one file', async () => {
  await inPackage(async (cwd) => {
    for (const name of ['orders.mjs', 'orders.test.mjs']) {
      writeFileSync(join(cwd, name), listing('testing', `// ${name}`));
    }
    const args = ['--test-reporter=tap', 'orders.test.mjs'];
    const options = { cwd, env: {}, timeout: 30_000 };
    const { stdout } = await promisify(execFile)(process.execPath, args, options);
    assert.match(stdout, /^# pass 2$/m);
  });
});

test('a sign-in code works once, for ten minutes, and not after five guesses', async () => {
  const lines = await linesOf(
    TEST_SERVICE,
    listing('logins-and-rate-limits', 'function redeem'),
    `const [ada, bob, eve] = await Promise.all(['ada', 'bob', 'eve'].map(newCode));
    console.log(...(await Promise.all([redeem('ada', ada), redeem('ada', ada)])));
    for (let i = 0; i < 5; i++) await redeem('eve', 'wrong');
    console.log(await redeem('eve', eve));
    await node.advance('11m');
    console.log(await redeem('bob', bob));
    await node.advance('50m');
    console.log(await redeem('eve', await newCode('eve')));`,
  );
  assert.deepEqual(lines, ['true false', 'false', 'false', 'true']);
});

test("[LOCK-304] the leader's listing outlives an error of its work", async () => {
  const lines = await linesOf(
    TEST_SERVICE,
    'let terms = 0;',
    listing('elections-and-semaphores', '.lead(').replace(
      /\/\/ Do the leader.*/,
      "if (++terms < 3) throw new Error('the feed is away');",
    ),
    "await node.advance('1m'); console.log(terms);",
  );
  assert.deepEqual(lines, ['3']);
});

test('the copy of some keys outlives a compacted watch, and ends at a stop', async () => {
  const lines = await linesOf(
    START,
    listing('watches', 'function follow').replace(
      'onChange(copy);',
      `$& if (copy.size === 0) {
        await registry.put('config/a', '1');
        await registry.compact((await registry.put('config/a', '2')).modRevision);
      }`,
    ),
    // A busy process also logs warnings there, as text.
    `console.error = (error) => error instanceof Error && console.log(error.code);
    await registry.put('other', '');
    await follow('config/', (copy) => {
      console.log(copy.get('config/a'));
      if (copy.get('config/a') === '2') void registry.put('config/a', '3');
      if (copy.get('config/a') === '3') void node.stop();
    });`,
  );
  assert.deepEqual(lines, ['undefined', 'compacted', '2', '3']);
});

test('the store for Keyv repeats a failed delete, unless its key is too long', async () => {
  const lines = await linesOf(
    START,
    listing('redis', 'function keyvStore'),
    `let repeat;
    globalThis.setInterval = (task) => ((repeat = task), { unref() {} });
    const store = keyvStore(registry, 'keyv/', ({ code }) => console.log(code));
    await store.set('x'.repeat(5_000), 'page');
    await node.stop();
    await store.delete('price');
    repeat();`,
  );
  assert.deepEqual(lines, ['too-large', 'too-large', 'closed', 'closed']);
});
