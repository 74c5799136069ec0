/** `npm run test:postgres`: tests the store of `examples/postgres-store` on a real server. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { dumpLog, Holdfast } from 'holdfast';
import { testLogStore } from 'holdfast/conformance';
import { testLogStoreUnderFaults } from 'holdfast/jepsen-lite';
import { PostgresTable } from '../../dist/examples/postgres-store/postgres-table.js';
import { runExample } from '../../dist/test/examples/run-example.js';
import { freeAddresses, freePorts } from '../../dist/test/support/ports.js';
import { until } from '../../dist/test/support/until.js';
import { PostgresServer, query } from './server.mjs';
import { createStore, tableOf } from './store.mjs';

const WRITERS = 8;
/** How many writes are acknowledged before the kill, and again after it. */
const WRITES = 300;

const server = await PostgresServer.create();
after(() => server.remove());
process.env.DATABASE_URL = server.url;

function start(table, options) {
  const store = createStore(table);
  return Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store, log() {}, ...options });
}

/** Flips one bit in each value that contains `needle`. */
async function damage(directory, needle) {
  const at = 'position($1 IN value)';
  const flipped = `set_byte(value, ${at}, get_byte(value, ${at}) # 1)`;
  const update = `UPDATE ${tableOf(directory)} SET value = ${flipped} WHERE ${at} > 0`;
  await query(server.url, update, [needle]);
}

/** Writes new keys until `stop` is called, and lists those that were acknowledged. */
function startLoad(nodeFor) {
  const acknowledged = [];
  const stopping = new AbortController();
  const writers = Array.from({ length: WRITERS }, async (_, writer) => {
    for (let count = 0; !stopping.signal.aborted; count++) {
      const key = `load/${writer}/${count}`;
      try {
        await nodeFor(writer).registry.put(key, 'x'.repeat(200), { timeout: '2s' });
        acknowledged.push(key);
      } catch {
        await sleep(20);
      }
    }
  });
  const stop = async () => {
    stopping.abort();
    await Promise.all(writers);
  };
  return { acknowledged, stop };
}

test('the example counts its starts', async () => {
  const [port] = await freePorts(1);
  for (const count of [1, 2]) {
    const { code, lines, errors } = await runExample(['postgres-store'], port);
    assert.deepEqual([code, lines], [0, [`this is start ${count} on this table`]], errors);
  }
});

test('the name of a table cannot carry SQL', () => {
  assert.throws(() => new PostgresTable(server.url, 'a"; --'), { code: 'invalid-argument' });
});

test('a second node on the same table gets data-in-use', async () => {
  const first = await start('shared');
  try {
    await assert.rejects(start('shared'), { code: 'data-in-use' });
    await assert.rejects(createStore('shared').destroy(), { code: 'data-in-use' });
    await first.registry.put('key', 'a value to find');
  } finally {
    await first.stop();
  }
  const { entries } = await dumpLog(createStore('shared'));
  assert.ok(entries.some(({ data }) => Buffer.from(data).includes('a value to find')));
});

test('an idle node stops when it loses its connection, and with it the lock', async (t) => {
  const node = await start('cut');
  t.after(() => node.stop());
  await node.registry.increment('count');
  const holders =
    "SELECT pg_terminate_backend(pid, 10000) FROM pg_locks WHERE locktype = 'advisory'";
  assert.equal((await query(server.url, holders)).length, 1);
  const next = await start('cut');
  t.after(() => next.stop());
  assert.equal(await next.registry.increment('count'), 2);
  await assert.rejects(node.registry.get('count'));
  assert.match((await node.stopped).message, /connection to PostgreSQL is lost/);
});

test('a kill of the server under load loses no acknowledged write', async (t) => {
  const [a, b, c] = await freeAddresses(3);
  const peers = { a, b, c };
  // All three tables are on the one server, so no node can make up for the loss of another.
  const startAll = () =>
    Promise.all(Object.entries(peers).map(([id, listen]) => start(id, { id, listen, peers })));
  let nodes = await startAll();
  const stopAll = () => Promise.all(nodes.map((node) => node.stop()));
  const load = startLoad((writer) => nodes[writer % nodes.length]);
  t.after(() => load.stop().then(stopAll));
  const writeMore = (goal = load.acknowledged.length + WRITES) =>
    until(`${goal} writes are acknowledged`, () => load.acknowledged.length >= goal);

  await writeMore();
  await Promise.all(nodes.map((node) => node.saveSnapshot()));
  await writeMore();
  await server.kill();
  // The nodes end before the server returns, so that only the tables have the writes.
  for (const node of nodes) assert.equal((await node.stopped)?.code, 'disk-failed');
  await stopAll();
  await server.start();
  nodes = await startAll();
  await writeMore();
  await load.stop();

  const { records } = await nodes[0].registry.list({ prefix: 'load/' });
  const kept = new Set(records.map(({ key }) => key));
  const lost = load.acknowledged.filter((key) => !kept.has(key));
  assert.deepEqual(lost, []);
});

testLogStore({ test, create: createStore, module: new URL('store.mjs', import.meta.url), damage });
testLogStoreUnderFaults({ test, create: createStore, seeds: '1..3' });
