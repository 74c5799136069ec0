/** State machines beside the registry, called by a node and by a client. */
import * as hf from 'holdfast';
import { simulate } from 'holdfast/jepsen-lite';
import { z } from 'zod';
import { claimAddresses } from '../addresses.mjs';
import * as checks from '../checks.mjs';

const { check, deepEqual, equal, finish, has, ok, refused, scratch, take, until } = checks;

const book = hf.defineStateMachine({
  name: 'book',
  command: z.object({ type: z.string(), id: z.string(), price: z.number().default(1) }),
  event: hf.ofType(),
  effect: hf.ofType(),
  writes: ['book/'],
  needs: () => 1,
  state: () => ({ asks: new hf.SortedMap() }),
  apply({ asks }, { type, id, price }, { after, cancel, emit, effect, keys }) {
    if (type === 'later') return after(price, { type: 'add', id, price });
    if (type === 'cancel') return cancel(id);
    if (type === 'mail') return effect(id);
    if (type === 'demand') return keys.demand(id, price);
    if (type === 'take') {
      const value = keys.get(id)?.text();
      keys.delete(id);
      return value;
    }
    asks.set([price, id], { id });
    keys.put(`book/${id}`, String(price), { ttl: '1h' });
    emit(id, price);
    return asks.has([price, id]);
  },
  query: ({ asks }, range) => [...asks.range(range)].map(([, { id }]) => id),
});

const [listen] = await claimAddresses(1);
const store = new hf.MemoryLogStore();
const node = await hf.Holdfast.start({ id: 'a', listen, store, machines: { book } });
const client = await hf.connect({ endpoints: [listen] });

for (const [name, host] of Object.entries({ node, client })) {
  const [machine, { registry }] = [host.machine(book), host];
  const price = name === 'node' ? 10 : 20;

  await check(`${name}: propose, query, read, watch`, async () => {
    const added = await machine.propose({ type: 'add', id: name, price }, { timeout: '20s' });
    has(added, 'result index revision');
    equal(added.result, true);
    deepEqual(await machine.query({ prefix: [price] }, { consistency: 'local' }), [name]);
    const { answer, revision } = await machine.read({ from: [price], to: [price + 1] });
    deepEqual([answer, revision >= added.revision], [[name], true]);
    const [event] = await take(machine.watch({ topic: name, from: added.revision }), 1);
    deepEqual([event.event, event.topic, event.revision], [price, name, added.revision]);
    equal(event.last, true);
    await refused('invalid-value', () => machine.propose({ type: 5 }));
  });

  await check(`${name}: keys, locks and transactions`, async () => {
    equal((await machine.propose({ type: 'take', id: `book/${name}` })).result, String(price));
    const lock = await registry.lock(`lock/${name}`);
    const demand = { type: 'demand', id: `lock/${name}`, price: lock.token };
    const txn = registry.txn().if(hf.compare.held(lock));
    equal((await txn.then(await machine.op(demand)).commit()).succeeded, true);
    await lock.unlock();
    await refused('not-held', () => machine.propose(demand));
  });

  await check(`${name}: timers`, async () => {
    const { result: timer } = await machine.propose({ type: 'later', id: 'never', price: 1e9 });
    equal((await machine.propose({ type: 'cancel', id: timer })).result, true);
    await machine.propose({ type: 'later', id: `timed ${name}`, price: 5 });
    await until('the timer', () => registry.get(`book/timed ${name}`));
  });
}

await check('effects, status and verify', async () => {
  const machine = node.machine(book);
  await machine.propose({ type: 'mail', id: 'ada' });
  const [{ status }] = await client.status();
  has(status.machines[0], 'name version newest waitsFor bytes timers effects lacksHandler');
  deepEqual([status.ready, status.machines[0].effects], [true, 1]);
  const [ending, seen] = [new AbortController(), []];
  const handler = (to, { attempt }) => {
    if (attempt === 1) throw new Error('not yet');
    seen.push(to);
  };
  const onError = (error, { attempt }) => seen.push(`${error.message} ${attempt}`);
  const handling = machine.effects(handler, { signal: ending.signal, concurrency: 1, onError });
  await until('the effect', async () => (await machine.pendingEffects()).length === 0);
  ending.abort();
  await handling;
  deepEqual(seen, ['not yet 1', 'ada']);
  equal((await client.verify({ values: true })).diverged, false);
});

await check('a backup as a stream, and dropMachine', async () => {
  ok((await hf.inspectBackup(client.backup())).revision > 0);
  await client.registry.dropMachine('book', { timeout: '20s' });
  await refused('no-such-machine', () => client.machine(book).query({}));
  has(node.status().droppedMachines[0], 'name isNeeded');
});

await check('SortedMap', () => {
  const map = new hf.SortedMap();
  for (const key of [2, 3, 1]) map.set(key, `${key}`);
  deepEqual([map.size, map.first(), map.last(), map.get(2)], [3, [1, '1'], [3, '3'], '2']);
  equal(map.delete(2), true);
  deepEqual([...map.range({ reverse: true })].flat(), [3, '3', 1, '1']);
  map.clear();
  deepEqual([...map], []);
});

await check('simulate with machines', async () => {
  const { failure } = await simulate({
    machines: { book },
    async workload({ machine, invoke, pause, stopped }) {
      while (!stopped()) {
        await invoke('add', {}, () => machine(book).propose({ type: 'add', id: 'a' }));
        await pause(50);
      }
    },
    check: (history) => (history.length > 0 ? undefined : 'no call was made'),
    seeds: 1,
    time: '1s',
    save: scratch(),
  });
  equal(failure, undefined);
});

const timed = (version) =>
  hf.defineStateMachine({
    name: 'timed',
    version,
    state: () => ({}),
    apply: () => void performance.now(),
  });

await check('simulate with earlier, harmless and testedNothing', async () => {
  const test = {
    machines: { timed: timed(2) },
    earlier: { machines: { timed: timed(1) } },
    async workload({ machine, invoke, pause, stopped }) {
      for (; !stopped(); await pause(50))
        await invoke('add', {}, () => machine(timed(1)).propose(1));
    },
  };
  const run = (more) =>
    simulate({ ...test, seeds: 1, time: '1s', shrink: 0, save: scratch(), ...more });
  ok((await run({})).failure.violation.message.includes('performance.now()'));
  equal((await run({ harmless: ['performance.now()'] })).passed, true);
  const { passed, testedNothing } = await run({ workload: ({ pause }) => pause(1000) });
  deepEqual([passed, testedNothing.includes('writes')], [false, true]);
});

await client.close();
await node.stop();
finish();
