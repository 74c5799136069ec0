/** What an uncaught error shows of the calling program. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect } from 'node:util';
import { connect, Holdfast, HoldfastError, MemoryLogStore, op } from '../../src/index.ts';
import type { HoldfastClient, HoldfastNode, Registry, Session } from '../../src/index.ts';

let node: HoldfastNode;
let client: HoldfastClient;
let other: Session;

before(async () => {
  node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() });
  client = await connect({ endpoints: [node.address], requestTimeout: '5s' });
  await client.registry.lock('held');
  other = await client.registry.openSession();
});
after(async () => {
  await client.close();
  await node.stop();
});

const CALLS: Readonly<Record<string, (registry: Registry) => Promise<unknown>>> = {
  put: (registry) => registry.put('held', 'x', { session: other }),
  get: (registry) => registry.get('held', { revision: 1e9 }),
  'lock with try': (registry) => registry.lock('held', { session: other, try: true }),
  'lock with wait': (registry) => registry.lock('held', { session: other, wait: 20 }),
  withLock: (registry) => registry.withLock('held', { wait: 20 }, async () => undefined),
  acquire: (registry) => registry.acquire('held', { wait: 20 }),
  'a transaction': (registry) =>
    registry.txn().then(op.put('held', 'b')).commit({ session: other }),
  'an unknown map': (registry) => registry.rawMap('none').put('k', 'v'),
};

async function lineOfTheProgram(call: () => Promise<unknown>): Promise<string> {
  try {
    await call();
  } catch (error) {
    assert.ok(error instanceof HoldfastError, String(error));
    return error.stack ?? '';
  }
  return 'no error';
}

for (const [name, call] of Object.entries(CALLS)) {
  test(`an error of ${name} names the line that awaited it`, async () => {
    const stack = await lineOfTheProgram(() => call(client.registry));
    assert.match(stack, /^HoldfastError: .+\n(?: +at .+\n)*? +at async lineOfTheProgram /);
  });
}

async function withStackFormat(format: typeof Error.prepareStackTrace, run: () => Promise<void>) {
  const former = Object.getOwnPropertyDescriptor(Error, 'prepareStackTrace');
  Error.prepareStackTrace = format;
  try {
    await run();
  } finally {
    if (former === undefined) Reflect.deleteProperty(Error, 'prepareStackTrace');
    else Object.defineProperty(Error, 'prepareStackTrace', former);
  }
}

function rejectedLock(): Promise<HoldfastError> {
  return client.registry.lock('held', { session: other, try: true }).then(
    () => assert.fail('the lock was free'),
    (error: HoldfastError) => error,
  );
}

test('an error stays what it is if the program makes no text of stacks', () =>
  withStackFormat(
    (_, sites) => sites,
    async () => {
      const { code, stack } = await rejectedLock();
      assert.equal(code, 'locked');
      assert.ok(Array.isArray(stack));
    },
  ));

test('the stack of an error is formatted only when it is read, and can be replaced', async () => {
  let formats = 0;
  await withStackFormat(
    () => `format ${++formats}`,
    async () => {
      const error = await rejectedLock();
      assert.equal(formats, 0);
      assert.match(error.stack!, /^format \d/);
    },
  );
  const unread = await rejectedLock();
  unread.stack = 'replaced';
  assert.equal(unread.stack, 'replaced');
});

test('the stack of a frozen error can be read', async () => {
  assert.match(Object.freeze(await rejectedLock()).stack!, /^HoldfastError: /);
});

test('a failed connect names the line that awaited it', async () => {
  const nowhere = { endpoints: ['127.0.0.1:1'], requestTimeout: 50 };
  const stack = await lineOfTheProgram(() => connect(nowhere));
  assert.match(stack, /no endpoint reached.*; check the endpoints, and that the nodes run\n/);
  assert.match(stack, /that the nodes run\n(?: +at .+\n)*? +at async lineOfTheProgram /);
});

test('an error shows no fields without a value', () => {
  const plain = new HoldfastError('locked', 'it is locked');
  assert.doesNotMatch(inspect(plain), /undefined/);
  assert.equal(plain.leader, undefined);
  assert.match(inspect(new HoldfastError('no-leader', 'none', { leader: 'b' })), /leader: 'b'/);
});

test('a lock taken inside itself says how to take it again', async () => {
  const inner = { wait: 20 };
  const twice = node.registry.withLock('twice', {}, () =>
    node.registry.withLock('twice', inner, async () => undefined),
  );
  await assert.rejects(twice, { code: 'lock-timeout', message: /session: lock\.session/ });
  const again = await node.registry.withLock('twice', {}, ({ session }) =>
    node.registry.withLock('twice', { ...inner, session }, async () => 'in'),
  );
  assert.equal(again, 'in');
});

test('a call after the end says that it came too late', async () => {
  const stopped = await Holdfast.start({
    id: 'b',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
  });
  await stopped.stop();
  for (const late of [stopped.registry.put('a', 'b'), stopped.registry.get('a')]) {
    await assert.rejects(late, { code: 'closed', message: /^this registry is closed: finish all/ });
  }
});
