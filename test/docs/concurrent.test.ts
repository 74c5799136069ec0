/** Listings that claim exclusion or atomicity handle concurrent requests in two processes. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { inPackage } from './compile.ts';
import { CASES, REQUESTS, type Case } from './concurrent-cases.ts';
import { blocksOf, manualPages, type Block } from './pages.ts';

const CLAIM = /\.(withLock|acquire|lock|txn|update|compareAndSwap|putIfAbsent|increment)\(/;
/** `test:frameworks` sends concurrent requests to two servers with each of these listings. */
const FRAMEWORKS = /\/(express|nestjs|nextjs|sveltekit)\.md$/;
/** Its listing shows a holder that is not excluded. */
const FENCING = 'docs/developers/explanations/fencing.md';

const SERVER = `
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { codecs, compare, defineStateMachine, Holdfast, ofType, op } from 'holdfast';
import { z } from 'zod';

const seats = defineStateMachine({
  name: 'seats',
  command: ofType(),
  state: () => ({ commands: 0 }),
  apply: (state) => ++state.commands,
  query: (state) => state.commands,
});
const node = Holdfast.service('shop', { machines: { seats }, registry: { requestTimeout: '1m' } });
const { registry } = node;
const number = async (key) => Number((await registry.get(key))?.text() ?? 0);

/** Stands for guarded work. It records how many callers are inside, and every fifth call fails. */
async function work() {
  await registry.put('together/' + (await registry.increment('inside')), '');
  await setTimeout(2);
  await registry.increment('inside', -1);
  if ((await registry.increment('works')) % 5 === 0) throw 'the work has failed';
}
const most = () => registry.count({ prefix: 'together/' });

/** An update passes its turn on just after it has resolved, and long before a TTL would end. */
async function heldLocks() {
  for (const endMs = Date.now() + 3_000; ; await setTimeout(10)) {
    const { locks } = await registry.locks();
    const hasOnlyTurns = locks.length > 0 && locks.every(({ name }) => name.endsWith(' (update)'));
    if (!hasOnlyTurns || Date.now() > endMs) return locks;
  }
}

async function clear() {
  for await (const { key } of registry.records()) await registry.delete(key);
}

process.on('disconnect', () => process.exit());
await node.start();
const server = createServer((request, response) => {
  const [, at, step, id] = request.url.split('/');
  cases[at][step](Number(id)).then(
    (result) => response.end(JSON.stringify(result ?? null)),
    (error) => response.end(JSON.stringify(error.stack ?? null)),
  );
});
server.listen(0, '127.0.0.1', () => process.send(server.address().port));`;

const claims = manualPages()
  .filter((page) => page === 'README.md' || page.startsWith('docs/developers/'))
  .flatMap(blocksOf)
  .filter(({ text }) => CLAIM.test(text));

function blockOf({ listing: [name, part] }: Case): Block {
  const block = claims.find(({ page, text }) => page.endsWith(`${name}.md`) && text.includes(part));
  return block ?? assert.fail(`${name} has no listing with ${part}`);
}

function sourceOf(one: Case): string {
  const code = blockOf(one).text.replaceAll(/^(import .*|export )/gm, '');
  // On a busy machine the queue of a lock outlasts a few seconds.
  const listing = code.replaceAll(/(wait|ttl): '\ds'/g, "$1: '1m'");
  return `{
    async before() { await clear(); ${one.before ?? ''} },
    async handle(id) { ${one.handler(listing)} },
    async result() { return { result: ${one.result}, locks: await heldLocks() }; },
  }`;
}

async function check(one: Case, ports: readonly number[]): Promise<void> {
  const request = async (step: string, id = 0): Promise<unknown> => {
    const url = `http://127.0.0.1:${ports[id % 2]}/${CASES.indexOf(one)}/${step}/${id}`;
    return (await fetch(url, { signal: AbortSignal.timeout(30_000) })).json();
  };
  assert.equal(await request('before'), null);
  const errors = Array.from({ length: REQUESTS }, (_, id) => request('handle', id));
  assert.deepEqual((await Promise.all(errors)).filter(Boolean), []);
  assert.deepEqual(await request('result'), { result: one.expected, locks: [] });
}

test('each listing with a lock or an atomic change has a case', () => {
  const covered = new Set(CASES.map(blockOf));
  const missing = claims
    .filter((one) => !covered.has(one) && !FRAMEWORKS.test(one.page) && one.page !== FENCING)
    .map(({ page, line }) => `${page}:${line}`);
  assert.deepEqual(missing, []);
});

test(`listings are right for ${REQUESTS} concurrent requests`, (t) =>
  inPackage(async (cwd) => {
    const file = join(cwd, 'server.mjs');
    writeFileSync(file, `const cases = [${CASES.map(sourceOf).join()}];${SERVER}`);
    const env = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: join(cwd, 'data') };
    const servers = [1, 2].map(() => fork(file, { cwd, env, execArgv: [], silent: true }));
    const exits = servers.map((server) => once(server, 'exit'));
    let log = '';
    for (const { stderr } of servers) stderr!.on('data', (text) => (log += text));
    try {
      const ports = await Promise.race([
        Promise.all(servers.map(async (server) => Number((await once(server, 'message'))[0]))),
        Promise.race(exits).then(() => assert.fail(log)),
      ]);
      for (const one of CASES) await t.test(one.listing.join(': '), () => check(one, ports));
    } finally {
      for (const server of servers) server.kill('SIGKILL');
      await Promise.all(exits);
    }
  }));
