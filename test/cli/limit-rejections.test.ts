/** The error for an exceeded limit has its name, its value and the command that changes it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  branches,
  connect,
  Holdfast,
  HoldfastError,
  MemoryLogStore,
  op,
  type Operation,
} from '../../src/index.ts';
import { oneNode } from './one-node.ts';

const node = oneNode();

test('[CLI-179] rejections for limits of the cluster and of a node name the remedy', async () => {
  await using client = await connect({ endpoints: [node.endpoint], requestTimeout: '20s' });
  const { registry } = client;
  const cases: readonly (readonly [number, string, () => Promise<unknown>])[] = [
    [1_572_864, 'limits set maxValueBytes', () => registry.put('a', long(2_000_000))],
    [4_096, 'limits set maxKeyBytes', () => registry.put(long(5_000), '')],
    [4_096, 'limits set maxKeyBytes', () => registry.get(long(5_000))],
    [
      1_024,
      'limits set maxTxnOps',
      () =>
        registry
          .txn()
          .then(...reads(110_000))
          .commit(),
    ],
    [8_388_608, 'serve --set maxCommandBytes', () => registry.put('a', long(20_000_000))],
    [1_048_576, 'serve --set maxQueryBytes', () => registry.get(long(2_000_000))],
  ];
  for (const [value, command, call] of cases) {
    const { code, message } = await failure(call);
    assert.equal(code, 'too-large');
    const name = command.split(' ').at(-1);
    assert.match(message, new RegExp(`${value} \\(${name}\\).*\`holdfast ${command}=N\``));
  }
});

test('[CLI-179] a transaction that cannot be encoded is too large, too', async () => {
  await using client = await connect({ endpoints: [node.endpoint], requestTimeout: '20s' });
  let inner: Operation<unknown> = op.get('a');
  for (let depth = 0; depth < 20_000; depth++) inner = op.txn(branches().then(inner));
  const { code, message } = await failure(() => client.registry.txn().then(inner).commit());
  assert.equal(code, 'too-large');
  assert.match(message, /maxTxnDepth/);
});

test('[CLI-179] a client rejected by a full node gets the name of the setting', async () => {
  await using full = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    serviceLimits: { maxClientsPerAddress: 1 },
  });
  const options = { endpoints: [full.address], requestTimeout: '1s' };
  await using client = await connect(options);
  await client.registry.put('k', 'v');
  const { code, message } = await failure(() => connect(options));
  assert.equal(code, 'connection-lost');
  assert.match(message, /1 clients from 127.*`holdfast serve --set maxClientsPerAddress=N`/);
});

test('[API-510] a key lives as long as the limit for TTLs allows', async () => {
  await using client = await connect({ endpoints: [node.endpoint], defaultTtl: '500d' });
  const { registry } = client;
  await node.ok('put', 'years', 'v', '--ttl', '3000d');
  await registry
    .txn()
    .then(op.put('more', 'v', { ttl: '3000d' }))
    .commit();
  for (const key of ['years', 'more']) {
    const ttlMs = (await registry.get(key))?.ttlMs ?? 0;
    assert.ok(ttlMs > 2_999 * 86_400_000);
  }
  assert.ok(((await registry.put('k', 'v')).ttlMs ?? 0) > 499 * 86_400_000);
  const { message } = await failure(() => registry.put('k', 'v', { ttl: '4000d' }));
  assert.match(message, /\(maxTtlMs\).*`holdfast limits set maxTtlMs=N`/);
  await node.rejected(2, /--ttl takes a duration/, 'put', 'k', 'v', '--ttl', '40000d');
});

test('[CLI-500] rejections that no setting can lift say so, with the value', async () => {
  await using client = await connect({ endpoints: [node.endpoint], requestTimeout: '20s' });
  const { registry } = client;
  let inner: Operation<unknown> = op.get('a');
  for (let depth = 0; depth < 32; depth++) inner = op.txn(branches().then(inner));
  const deep = await failure(() => registry.txn().then(inner).commit());
  assert.equal(deep.code, 'too-large');
  assert.match(
    deep.message,
    /more than 32 deep: maxTxnDepth cannot be raised above 32.*separately/,
  );
  const watch = registry.watch({ prefix: long(70_000) });
  const { message } = await failure(() => watch[Symbol.asyncIterator]().next());
  assert.match(message, /at most 65536 bytes/);
  const short = await failure(() => registry.openSession({ ttl: '1ms' }));
  assert.match(short.message, /1000 \(minSessionTtlMs\).*`holdfast limits set minSessionTtlMs=N`/);
});

function long(bytes: number): string {
  return 'x'.repeat(bytes);
}

function reads(count: number): Operation<unknown>[] {
  return Array.from({ length: count }, () => op.get('a'));
}

async function failure(call: () => Promise<unknown>): Promise<HoldfastError> {
  try {
    await call();
  } catch (error) {
    assert.ok(error instanceof HoldfastError, String(error));
    return error;
  }
  return assert.fail('it was not refused');
}
