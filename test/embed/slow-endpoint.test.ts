import assert from 'node:assert/strict';
import { connect, createServer } from 'node:net';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, statusOf } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';

interface Relay extends AsyncDisposable {
  readonly address: string;
}

/** Relays each connection to a port of this machine, after a delay. */
async function startRelay(port: number, afterMs: number): Promise<Relay> {
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    setTimeout(() => {
      const onward = connect(port, '127.0.0.1').on('error', () => socket.destroy());
      socket.pipe(onward).pipe(socket);
    }, afterMs);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('no port');
  return {
    address: `127.0.0.1:${address.port}`,
    [Symbol.asyncDispose]: () => new Promise((resolve) => server.close(() => resolve())),
  };
}

test('[CLI-10] all endpoints are asked at the same time, each with the full timeout', async () => {
  const [listen = '', ...nowhere] = await freeAddresses(4);
  await using node = await Holdfast.start({ id: 'a', listen, store: new MemoryLogStore() });
  await using slow = await startRelay(Number(listen.split(':')[1]), 600);
  const endpoints = [slow.address, ...nowhere];
  const [seen, ...others] = await statusOf({ endpoints, requestTimeout: '2s' });
  assert.equal(seen?.error, undefined);
  assert.equal(seen?.status?.id, node.id);
  assert.ok(others.every(({ status }) => status === undefined));
});

test('[BUSY-12] while no node has responded, each has the whole timeout', async () => {
  const [listen = '', nowhere = ''] = await freeAddresses(2);
  await using node = await Holdfast.start({ id: 'a', listen, store: new MemoryLogStore() });
  const port = Number(listen.split(':')[1]);
  await using slow = await startRelay(port, 2_500);
  await using slower = await startRelay(port, 3_000);
  const [busy, mixed] = await Promise.all([
    statusOf({ endpoints: [slow.address, slower.address, nowhere] }),
    statusOf({ endpoints: [listen, slower.address] }),
  ]);
  assert.deepEqual(
    busy.map(({ status }) => status?.id),
    [node.id, node.id, undefined],
  );
  assert.match(mixed[1]!.error!, /^no response within 2000 ms \(connected/);
});
