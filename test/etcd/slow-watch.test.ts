/** Clients that do not read what they watch. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec } from '../../src/gateways/etcd/api/index.ts';
import { frameMessage, MessageReader } from '../../src/gateways/etcd/grpc/messages.ts';
import { encodeHeaders } from '../../src/gateways/http2/index.ts';
import {
  END_HEADERS,
  END_STREAM,
  frame,
  RawClient,
  Type,
  uint32,
} from '../http2/support/raw-client.ts';
import { bytes, served } from './support/node.ts';

const VALUES = 12;
const VALUE_BYTES = 1_000_000;
const MIB = 1024 * 1024;
const both = served({ serviceLimits: { pauseOutputBytes: MIB, maxBacklogBytes: 20 * MIB } });

function headersFor(method: string): Uint8Array {
  const path = `/etcdserverpb.${method}`;
  const request = { ':method': 'POST', ':scheme': 'http', ':path': path };
  return encodeHeaders({ ...request, 'content-type': 'application/grpc' });
}

const WATCH = headersFor('Watch/Watch');

test('[HTTP2-4] events wait for a slow client, which gets all of them in the end', async () => {
  const { node, etcd } = both();
  const slow = new RawClient(Number(node.address.split(':')[1]));
  const create = { create_request: { key: bytes('large') } };
  slow.send(
    frame(Type.headers, END_HEADERS, 1, WATCH),
    frame(Type.data, 0, 1, frameMessage(codec.encode('WatchRequest', create))),
  );
  await slow.next(Type.headers, 1);
  const value = new Uint8Array(VALUE_BYTES);
  for (let i = 0; i < VALUES; i++) {
    await etcd.call('Put', { key: bytes('large'), value: value.fill(i) });
  }
  await slow.synchronize();
  const arrived = slow.frames.reduce((sum, { payload }) => sum + payload.length, 0);
  assert.ok(arrived < 70_000, `${arrived} B`);
  slow.send(frame(Type.window, 0, 0, uint32(2 ** 30)), frame(Type.window, 0, 1, uint32(2 ** 30)));
  const reader = new MessageReader(2 * VALUES * VALUE_BYTES);
  const found: (number | undefined)[] = [];
  while (found.length < VALUES) {
    reader.push((await slow.next(Type.data, 1)).payload);
    for (let one = reader.next(); one !== undefined; one = reader.next()) {
      const { events } = codec.decode('WatchResponse', one);
      found.push(...events.map(({ kv }) => kv?.value[0]));
    }
  }
  assert.deepEqual(
    found,
    Array.from({ length: VALUES }, (_, i) => i),
  );
  slow.close();
});

test('[ETCD-60] many watches of a connection catch up, and delay no other response', async () => {
  const { node, etcd } = both();
  const value = new Uint8Array(VALUE_BYTES / 2);
  const { header } = await etcd.call('Put', { key: bytes('many'), value });
  for (let i = 1; i < 3; i++) await etcd.call('Put', { key: bytes('many'), value });
  const client = new RawClient(Number(node.address.split(':')[1]));
  const ended = client.closed.then(() => assert.fail('the node has ended the connection'));
  await Promise.race([catchUp(client, header!.revision), ended]);
  client.close();
});

/** The client reads the events only after it has got the response to another call. */
async function catchUp(client: RawClient, from: number): Promise<void> {
  const create = { create_request: { key: bytes('many'), start_revision: from } };
  const request = frameMessage(codec.encode('WatchRequest', create));
  client.send(
    frame(Type.window, 0, 0, uint32(2 ** 30)),
    frame(Type.headers, END_HEADERS, 1, WATCH),
    ...Array.from({ length: 40 }, () => frame(Type.data, 0, 1, request)),
  );
  // The node sends history a part at a time.
  for (let turn = 0; turn < 100; turn++) await client.synchronize();
  const range = frameMessage(codec.encode('RangeRequest', { key: bytes('many') }));
  client.send(
    frame(Type.headers, END_HEADERS, 3, headersFor('KV/Range')),
    frame(Type.data, END_STREAM, 3, range),
  );
  await client.next(Type.data, 3);
  client.send(frame(Type.window, 0, 1, uint32(2 ** 30)));
  const reader = new MessageReader(2 * VALUE_BYTES);
  for (let events = 0; events < 40 * 3;) {
    reader.push((await client.next(Type.data, 1)).payload);
    for (let one = reader.next(); one !== undefined; one = reader.next()) {
      events += codec.decode('WatchResponse', one).events.length;
    }
  }
}
