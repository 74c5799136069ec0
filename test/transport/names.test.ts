/** Lookups and dialling. The system resolver is replaced, so no query leaves this machine. */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { createServer, type AddressInfo } from 'node:net';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { HostCache } from '../../src/wire/host-cache.ts';
import { openSocket, prefetchHosts, slowStep } from '../../src/wire/index.ts';
import { LookupQueue } from '../../src/wire/lookup-queue.ts';
import { until } from '../support/until.ts';

const asked: string[] = [];
Reflect.set(dns.promises, 'lookup', async (host: string) => {
  asked.push(host);
  return [{ address: '::1' }, { address: '127.0.0.1' }];
});
syncBuiltinESMExports();

/** The cache over the queue, with lookups and timers that the test ends. */
function names() {
  const due = new Set<() => void>();
  const timers = {
    setDeadline: (_ms: number, fire: () => void) => (due.add(fire), () => void due.delete(fire)),
  };
  const inFlight: { name: string; end: (outcome: string) => void }[] = [];
  const lookup = (name: string) =>
    new Promise<string[]>((resolve, reject) => {
      const end = (code: string) =>
        code.startsWith('E') ? reject(Object.assign(new Error(code), { code })) : resolve([code]);
      inFlight.push({ name, end });
    });
  const queue = new LookupQueue<string[]>(timers);
  const cache = new HostCache(
    (name) =>
      queue.run(
        name,
        () => lookup(name),
        async () => name.startsWith('quick'),
      ),
    timers,
  );
  return {
    cache,
    queue,
    discover: (name: string) => queue.run(name, () => lookup(name)),
    resolve: (name: string) => cache.resolve(name).then(String, (error) => error.code),
    pending: async () => (await settle(), inFlight.map(({ name }) => name)),
    respond: async (outcome: string) => (await settle(), inFlight.shift()!.end(outcome), settle()),
    wait: () => Array.from(due).forEach((fire) => (due.delete(fire), fire())),
  };
}

test('[DIAL-1] a name has one lookup in flight, and lookups take turns', async () => {
  const { resolve, pending, respond } = names();
  const first = Promise.all(['a', 'b', 'a', 'b'].map(resolve));
  assert.deepEqual(await pending(), ['a']);
  await respond('a1');
  await respond('b1');
  assert.deepEqual(await first, ['a1', 'b1', 'a1', 'b1']);
  const second = Promise.all(['a', 'b'].map(resolve));
  assert.deepEqual(await pending(), ['a']);
  await respond('a2');
  assert.deepEqual(await pending(), ['b']);
  await respond('b2');
  assert.deepEqual(await second, ['a2', 'b2']);
});

test('[DIAL-1] only a quick lookup starts beside one that hangs', async () => {
  const { resolve, pending, wait } = names();
  for (const name of ['dead', 'slow', 'quick', 'quick too']) void resolve(name);
  assert.deepEqual(await pending(), ['dead']);
  wait();
  assert.deepEqual(await pending(), ['dead', 'quick']);
});

test('[DIAL-1] abandoned lookups do not start', async () => {
  const { queue, resolve, pending, respond } = names();
  for (const name of ['a', 'b']) void resolve(name);
  queue.abandon();
  await respond('address');
  assert.deepEqual(await pending(), []);
});

test('[DIAL-1] a late result serves the next attempt, but no later one', async () => {
  const { discover, pending, respond, wait } = names();
  void discover('a');
  wait();
  await respond('late');
  const next = discover('a');
  assert.deepEqual(await pending(), []);
  assert.deepEqual(await next, ['late']);
  wait();
  void discover('a');
  assert.deepEqual(await pending(), ['a']);
});

test('[DIAL-2] the last good result serves while DNS is slow or fails', async () => {
  const { cache, resolve, respond, wait } = names();
  const after = async (outcome: string) => (await Promise.all([resolve('a'), respond(outcome)]))[0];
  assert.equal(await after('EAI_AGAIN'), 'EAI_AGAIN');
  assert.deepEqual([await after('old'), cache.isStale('a')], ['old', false]);
  const meanwhile = resolve('a');
  wait();
  assert.deepEqual([await meanwhile, await resolve('a')], ['old', 'old']);
  await respond('new');
  wait();
  assert.deepEqual([await after('EAI_AGAIN'), cache.isStale('a')], ['new', true]);
  assert.equal(await after('ENOTFOUND'), 'ENOTFOUND');
  assert.equal(await after('EAI_AGAIN'), 'EAI_AGAIN');
});

test('[DIAL-2] the names of members are looked up before they are needed', async () => {
  prefetchHosts(['127.0.0.1:1', 'x.test:1', 'x.test:2', 'y.test:1']);
  await until('the last lookup', () => asked.includes('y.test'));
  assert.deepEqual(asked, ['x.test', 'y.test']);
});

test('[DIAL-3] each address of a name is tried, in an order that varies', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const target = { host: 'both.test', port: (server.address() as AddressInfo).port };
  const tried = [];
  for (const attempt of [0, 1, 2]) {
    const socket = openSocket(target, undefined, undefined, attempt);
    t.after(() => socket.destroy());
    assert.match(slowStep(socket), /DNS lookup/);
    await once(socket, 'connect');
    assert.match(slowStep(socket), /connected, waiting for the node's handshake/);
    tried.push(socket.autoSelectFamilyAttemptedAddresses.length);
  }
  assert.deepEqual(tried, [2, 1, 2]);
});
