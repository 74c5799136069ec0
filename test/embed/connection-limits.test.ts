/** Connection limits spare well-behaved clients, and evict stalled ones in their favour. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectTcp, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../src/client/index.ts';
import {
  Holdfast,
  MemoryLogStore,
  type HoldfastNode,
  type ServiceLimits,
} from '../../src/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';

const RANGE = '{"key":"Zm9v"}';

async function start(
  serviceLimits: Partial<ServiceLimits>,
  log: string[] = [],
): Promise<HoldfastNode> {
  const node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: SETTINGS,
    etcd: true,
    http: true,
    serviceLimits,
    log: (_level, line) => void log.push(line),
  });
  await node.registry.put('ready', '');
  return node;
}

function headOf(length: number): string {
  return `POST /v3/kv/range HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${length}\r\n\r\n`;
}

/** Sends the headers of a request whose body has `length` bytes. */
function beginPost(t: TestContext, { address }: HoldfastNode, length: number): Socket {
  const socket = connectTcp(Number(address.split(':')[1]), '127.0.0.1');
  t.after(() => socket.destroy());
  socket.write(headOf(length));
  return socket.on('error', () => undefined);
}

async function statusLine(socket: Socket): Promise<string> {
  const [data] = (await once(socket, 'data')) as [Buffer];
  return String(data).split('\r\n')[0]!;
}

function sum(node: HoldfastNode, name: string): number {
  const { samples } = node.metrics().find((metric) => metric.name === name)!;
  return samples.reduce((all, { value }) => all + value, 0);
}

test('[CONN-5] at the limit, a client that hangs gives way and an idle one stays', async (t) => {
  const log: string[] = [];
  await using node = await start(
    { maxClients: 2, clientStallMs: 60_000, clientIdleMs: 400_000 },
    log,
  );
  const idle = beginPost(t, node, RANGE.length);
  idle.write(RANGE);
  assert.match(await statusLine(idle), /200/);
  const hanging = statusLine(beginPost(t, node, RANGE.length));
  await until('both are clients', () => sum(node, 'holdfast_client_connections') === 2);
  await until('a new client is served', async () => {
    const next = beginPost(t, node, RANGE.length);
    next.write(RANGE);
    return (await statusLine(next)).includes('200');
  });
  assert.match(await hanging, /503/);
  assert.ok(log.some((line) => line.includes('stalled connection closed to admit another client')));
  idle.write(headOf(RANGE.length) + RANGE);
  assert.match(await statusLine(idle), /200/);
});

test('[CONN-6] more than 256 clients in JSON may send their bodies late', async (t) => {
  await using node = await start({});
  const sockets = Array.from({ length: 300 }, () => beginPost(t, node, RANGE.length));
  await until('all are clients', () => sum(node, 'holdfast_client_connections') === 300);
  for (const socket of sockets) socket.write(RANGE);
  const statuses = new Set(await Promise.all(sockets.map(statusLine)));
  assert.deepEqual([...statuses], ['HTTP/1.1 200 OK']);
  await until('all memory is free', () => sum(node, 'holdfast_connection_memory_bytes') === 0);
});

test('[CONN-6] a body may take many times `clientStallMs` while it makes progress', async (t) => {
  await using node = await start({ clientStallMs: 200 });
  const [pieces, piece] = [30, ' '.repeat(1000)];
  const socket = beginPost(t, node, pieces * piece.length + RANGE.length);
  for (let i = 0; i < pieces; i++) {
    socket.write(piece);
    await sleep(20);
  }
  socket.write(RANGE);
  assert.match(await statusLine(socket), /200/);
});

test('[CONN-6] a watch keeps its connection, and a session outlives an idle one', async () => {
  const log: string[] = [];
  await using node = await start({ clientIdleMs: 200 }, log);
  await using watcher = await connect({ endpoints: [node.address] });
  const events = watcher.registry.watch({ key: 'key' })[Symbol.asyncIterator]();
  const event = events.next();
  await watcher.registry.get('key');
  await sleep(600);
  assert.equal(sum(node, 'holdfast_connections_cut_total'), 0);
  await using holder = await connect({ endpoints: [node.address] });
  await holder.registry.put('mine', '', { ephemeral: true });
  await until('the idle one is closed', () => log.some((line) => line.includes('idle for 200 ms')));
  await holder.registry.put('key', 'value');
  assert.equal((await event).done, false);
  assert.notEqual(await node.registry.get('mine'), undefined);
});
