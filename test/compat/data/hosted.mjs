/** State machines beside the registry, with everything that logs and snapshots may hold of them. */
import { compare, defineStateMachine, op, SortedMap, StateMap } from 'holdfast';
import { deepEqual, equal, refused, take, until } from '../checks.mjs';

/** Longer than it takes to stop the nodes. Cluster time stands still while they are down. */
const ALARM_DELAY = '3s';

function applyOrder(state, { type, id, price, token }, context) {
  const { after, cancel, effect, emit, keys } = context;
  if (type === 'cancel') return cancel(state.timers.get(id));
  if (type === 'remove') {
    keys.delete(`orders/${id}`);
    return state.book.delete([price, id]);
  }
  if (type === 'throw') {
    state.book.clear();
    throw new Error('this command is rejected');
  }
  if (token !== undefined) keys.demand('orders/lock', token);
  state.book.set([price, id], { index: context.index, version: context.version });
  state.placed += 1;
  keys.put(`orders/${id}`, String(price), price % 2 === 0 ? {} : { ttl: '300d' });
  emit(price % 2 === 0 ? 'even' : 'odd', { id, price });
  if (type === 'hold') state.timers.set(id, after('300d', { type: 'remove', id, price }));
  if (type === 'brief') after(10, { type: 'remove', id, price });
  if (type === 'mail') effect({ mail: id });
  return state.placed;
}

const ordersAt = (version) =>
  defineStateMachine({
    name: 'orders',
    version,
    needs: ({ type }) => (type === 'mail' ? 2 : 1),
    writes: ['orders/'],
    state: () => ({ book: new SortedMap(), timers: new StateMap(), placed: 0 }),
    apply: applyOrder,
    query: ({ book, timers, placed }) => ({ book: [...book], timers: [...timers], placed }),
  });
const orders = ordersAt(2);

const alarm = defineStateMachine({
  name: 'alarm',
  state: () => ({ rings: 0 }),
  apply(state, command, { after }) {
    if (command === 'set') after(ALARM_DELAY, 'ring');
    else state.rings += 1;
    return null;
  },
  query: ({ rings }) => rings,
});

const retired = defineStateMachine({ name: 'retired', state: () => ({}), apply: () => 'done' });

/** The option `machines` of the first program, and of the one that replaces it. */
export const FIRST_MACHINES = { orders: ordersAt(1), alarm, retired };
export const MACHINES = { orders, alarm };

export async function untilActive(node, version) {
  const versionOf = (name) => node.status().machines?.find((one) => one.name === name)?.version;
  await until('the machines', () => versionOf('orders') === version && versionOf('alarm') === 1);
}

/** Uses the first program, and drops the machine that the next one lacks. */
export async function fillFirstMachines(node) {
  const machine = node.machine(orders);
  const prices = Array.from({ length: 200 }, (_, i) => (i * 37) % 101);
  await Promise.all(prices.map((price, i) => machine.propose({ type: 'add', id: `${i}`, price })));
  await node.machine(retired).propose(1);
  await node.registry.dropMachine('retired');
}

/** Leaves timers, waiting effects and events. Returns the revision of the first of these events. */
export async function fillMachines(node) {
  const machine = node.machine(orders);
  const { revision } = await machine.propose({ type: 'hold', id: 'held', price: 7 });
  await machine.propose({ type: 'hold', id: 'cancelled', price: 8 });
  await machine.propose({ type: 'cancel', id: 'cancelled' });
  await machine.propose({ type: 'brief', id: 'brief', price: 9 });
  await until('the timer', async () => (await node.registry.get('orders/brief')) === undefined);
  for (const id of ['a', 'b', 'c']) await machine.propose({ type: 'mail', id, price: 10 });
  const [first] = await machine.pendingEffects();
  await machine.acknowledge([first.id]);
  await refused('invalid-command', () => machine.propose({ type: 'throw' }));
  const lock = await node.registry.lock('orders/lock');
  const inner = await machine.op({ type: 'add', id: 'in a txn', price: 11, token: lock.token });
  const txn = node.registry.txn().if(compare.held(lock));
  equal((await txn.then(inner, op.put('beside', 'a command')).commit()).succeeded, true);
  await lock.unlock();
  return revision;
}

/** Sets a timer that is due only after the next start. */
export const setAlarm = (node) => node.machine(alarm).propose('set');

export async function readMachines(node) {
  const machine = node.machine(orders);
  return { state: await machine.query(), pending: await machine.pendingEffects() };
}

export async function readEvents(node, from) {
  const events = await take(node.machine(orders).watch({ from }), 7);
  return events.map(({ event, topic, revision, last }) => [event, topic, revision, last]);
}

/** Stored timers fire or can be cancelled, and stored effects reach a handler under their ids. */
export async function machinesGoOn(node, { pending }) {
  const machine = node.machine(orders);
  await refused('no-such-machine', () => node.machine(retired).propose(1));
  equal((await machine.propose({ type: 'cancel', id: 'held' })).result, true);
  equal((await machine.propose({ type: 'cancel', id: 'cancelled' })).result, false);
  const handled = [];
  void machine.effects((effect, { id }) => void handled.push([id, effect]), { concurrency: 1 });
  await until('the effects', async () => (await machine.pendingEffects()).length === 0);
  deepEqual(
    handled,
    pending.map(({ id, effect }) => [id, effect]),
  );
}

export async function alarmRings(node) {
  equal(await until('the alarm', () => node.machine(alarm).query()), 1);
}
