/** No callback of the user runs in the async context of another request. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage, createHook } from 'node:async_hooks';
import { once } from 'node:events';
import { test } from 'node:test';
import {
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  type HoldfastNode,
} from '../../src/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';
import { Service } from './support/replicas.ts';
import { counter } from './support/counter.ts';
import { nodeWorker } from './support/thread-parts.ts';

const request = new AsyncLocalStorage<string>();
/** The contexts in which each callback has run. */
const seen = new Map<string, Set<string | undefined>>();

function note(name: string): true {
  seen.set(name, (seen.get(name) ?? new Set<string | undefined>()).add(request.getStore()));
  return true;
}

const hooks = defineStateMachine({
  name: 'hooks',
  state: () => ({}),
  apply: (_state, _command: null) => note('apply'),
});
const machines = { counter, hooks };
const log = (): void => void note('log');
const validate = (): boolean => !note('validate');
const LONE = { id: 'a', listen: '127.0.0.1:0', settings: SETTINGS };

function onAbort(name: string, { signal }: { readonly signal: AbortSignal }): void {
  signal.addEventListener('abort', () => note(name));
}

/** Registers every kind of callback. */
async function listen(node: HoldfastNode): Promise<void> {
  const { registry } = node;
  void node.machine(counter).effects(
    async (count, call) => {
      note('handler');
      if (count === 2 && call.attempt === 2) note('second effect');
      // A context that one call enters must not reach the next.
      request.enterWith('other');
      if (call.attempt === 1) throw new Error('once more');
      onAbort('effect.signal', call);
      // Only the signal of a running call aborts.
      if (count === 2) await once(call.signal, 'abort');
    },
    { onError: () => note('onError'), retryDelay: () => Number(note('retryDelay')) },
  );
  void (async () => {
    for await (const leadership of node.leaderships()) onAbort('leadership.signal', leadership);
  })();
  const watch = registry.watch({ prefix: 'key' });
  void (async () => {
    for await (const _ of watch) note('watch');
  })().catch(() => undefined);
  onAbort(
    'map.signal',
    await registry.map('map', { validate, onInvalid: () => note('onInvalid') }),
  );
  const session = await registry.openSession();
  onAbort('session.signal', session);
  onAbort('lock.signal', await registry.acquire('held'));
  onAbort('election.signal', await registry.election('election').campaign('a'));
}

async function check(node: HoldfastNode, hasHooks: boolean): Promise<void> {
  const { registry } = node;
  const asOther = <T>(work: () => T): T => request.run('other', work);
  // The first request opens the connection and the session that all later ones share.
  const lock = await asOther(() => registry.acquire('lock'));
  await request.run('own', () => listen(node));
  const locked = request.run('own', () =>
    registry.withLock('lock', { wait: '20s' }, async () => note('withLock')),
  );
  await asOther(async () => {
    await lock.unlock();
    await node.machine(counter).propose(null);
    await node.machine(counter).propose(null);
    if (hasHooks) await node.machine(hooks).propose(null);
    await registry.put('key', 'value');
    await registry.rawMap('map').put('key', '1');
    node.log('info', 'a line');
  });
  await locked;
  const awaited = ['second effect', 'watch', 'onInvalid', 'log'];
  await until('the callbacks', () => awaited.every((name) => seen.has(name)));
  await asOther(() => node.stop({ handOver: 0 }));
  assert.deepEqual(
    [...seen].filter(([, all]) => all.has('other')).map(([name]) => name),
    [],
  );
  assert.deepEqual([...seen.get('handler')!], ['own']);
  // A Worker runs `apply` on its own thread.
  assert.equal(seen.size, hasHooks ? 16 : 15, [...seen.keys()].join());
}

test('[SM-905] callbacks of a node with fixed peers see no other request', async () => {
  seen.clear();
  await using node = await Holdfast.start({ ...LONE, store: new MemoryLogStore(), machines, log });
  await check(node, true);
});

test('[SM-905] callbacks of a replica see no other request', async () => {
  seen.clear();
  await using service = new Service({ machines, log, voters: 1 });
  await check(await service.start(), true);
});

test('[SM-905] callbacks of a node in a Worker see no other request', async () => {
  seen.clear();
  await using node = await Holdfast.start({ thread: nodeWorker(LONE), log });
  await check(node, false);
});

test('a leak detector such as that of Jest finds no open handle among the contexts', async (t) => {
  const scopes: { hasRef?: () => boolean }[] = [];
  const hook = createHook({
    init: (_id, type, _trigger, scope) => void (type === 'Holdfast' && scopes.push(scope)),
  }).enable();
  t.after(() => hook.disable());
  const node = await Holdfast.start({ ...LONE, store: new MemoryLogStore(), log });
  await node.stop();
  assert.deepEqual(new Set(scopes.map((scope) => scope.hasRef?.())), new Set([false]));
});
