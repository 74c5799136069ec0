/** Clients without a login that take all the memory, time or connections that they can get. */
import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { codec } from '../../src/gateways/etcd/api/index.ts';
import { UNFILTERED } from '../../src/protocol/index.ts';
import { frame, RawClient, Type, uint32 } from '../http2/support/raw-client.ts';
import { until } from '../support/until.ts';
import {
  grpcCall,
  grpcGet,
  grpcHeaders,
  http2Request,
  httpRequest,
  join,
  jsonGet,
  nativeGet,
  nativeHello,
  nativeRequest,
  times,
} from './raw-requests.ts';
import { SmallCluster } from './small-cluster.ts';

const MIB = 1024 * 1024;
const MAX_BACKLOG_BYTES = 64 * MIB;
const MAX_HEAP_BYTES = 64 * MIB;
const OPENING = RawClient.opening();
/** For the node to work on what it has received. */
const SETTLE_MS = 1_500;
/** Opening 40,000 watches takes long on a busy machine. */
const CUT_PATIENCE_MS = 120_000;
/** Enough for a hello, or to show the protocol. */
const FIRST_BYTES = 64;

interface Flood {
  readonly name: string;
  readonly connections: number;
  readonly sends: () => Uint8Array;
  /** Whether its clients read their responses. */
  readonly reads?: boolean;
  /** The number of keys that the registry has before. */
  readonly keys?: number;
  readonly logs?: RegExp;
}

const HEAP = /use more than \d+ bytes of heap/;
const BACKLOG = /are queued for all clients \(maxBacklogBytes\)/;

function nativeWatches(count: number, keyBytes: number): Buffer {
  const watch = (id: number): Uint8Array => {
    const start = `${id}`.padEnd(keyBytes, 'k');
    return nativeRequest({
      type: 'watch',
      id,
      start,
      end: `${start}l`,
      from: 0,
      filter: UNFILTERED,
    });
  };
  return join(nativeHello(), times(count, watch));
}

const WATCH = codec.encode('WatchRequest', { create_request: { key: Buffer.from('quiet') } });
const RANGE = codec.encode('RangeRequest', {
  key: Buffer.from('many/'),
  range_end: Buffer.from('many0'),
});
const NOTE = { 'x-note': 'a'.repeat(15_000) };
const CHUNKED = 'POST /v3/kv/put HTTP/1.1\r\nhost: localhost\r\ntransfer-encoding: chunked\r\n\r\n';
const DEEP = `{"y":1234567890123456,"x":${'['.repeat(2e6)}${']'.repeat(2e6)}}`;
const OBJECTS = Array.from({ length: 15_000 }, (_, i) => `{"f${i}":1234567890123456}`);
const WIDE = `{"x":[${OBJECTS.join()}]}`;

const reset = (call: number): Buffer => frame(Type.reset, 0, 2 * call - 1, uint32(8));

const FLOODS: readonly Flood[] = [
  {
    name: 'streams with long headers',
    connections: 8,
    sends: () =>
      join(
        OPENING,
        times(3000, (call) => grpcHeaders(call, 'KV/Range', NOTE)),
      ),
    logs: /bytes of heap|maxBacklogBytes/,
  },
  {
    name: 'streams without a message',
    connections: 16,
    sends: () =>
      join(
        OPENING,
        times(16_000, (call) => grpcHeaders(call, 'Watch/Watch')),
      ),
    logs: HEAP,
  },
  {
    name: 'watches in gRPC',
    connections: 12,
    sends: () =>
      join(
        OPENING,
        times(7000, (call) => grpcCall(call, 'Watch/Watch', WATCH)),
      ),
    reads: true,
    logs: HEAP,
  },
  {
    name: 'watches in JSON',
    connections: 300,
    sends: () => httpRequest('POST /v3/watch', '{"create_request":{"key":"eA=="}}'.repeat(500)),
    reads: true,
    logs: HEAP,
  },
  { name: 'native watches', connections: 24, sends: () => nativeWatches(16_000, 8), logs: HEAP },
  {
    name: 'watches of long keys',
    connections: 24,
    sends: () => nativeWatches(1900, 4000),
    logs: HEAP,
  },
  {
    name: 'unread native responses',
    connections: 60,
    sends: () => join(nativeHello(), times(10_000, nativeGet)),
    logs: BACKLOG,
  },
  {
    name: 'unread gRPC responses',
    connections: 8,
    sends: () => join(OPENING, times(5000, grpcGet)),
    logs: BACKLOG,
  },
  {
    name: 'unread JSON responses',
    connections: 100,
    sends: () => times(100, () => jsonGet()),
    logs: BACKLOG,
  },
  {
    name: 'ranges of many keys',
    connections: 4,
    keys: 30_000,
    sends: () =>
      join(
        OPENING,
        times(50, (call) => grpcCall(call, 'KV/Range', RANGE)),
      ),
  },
  {
    name: 'incomplete bodies',
    connections: 100,
    sends: () => httpRequest('POST /login', ' '.repeat(3 * MIB), 4 * MIB),
    logs: BACKLOG,
  },
  {
    name: 'bodies in tiny chunks',
    connections: 20,
    sends: () => join(CHUNKED, '1\r\n \r\n'.repeat(1e6)),
    logs: /a body of \d+ bytes in \d+ chunks/,
  },
  { name: 'deep JSON', connections: 10, sends: () => httpRequest('POST /v3/kv/txn', DEEP) },
  {
    name: 'deep JSON for the page',
    connections: 10,
    sends: () => httpRequest('POST /login', DEEP),
  },
  { name: 'wide JSON', connections: 25, sends: () => httpRequest('POST /v3/kv/txn', WIDE) },
  {
    name: 'protobuf with many values',
    connections: 10,
    sends: () => {
      const message = Buffer.alloc(60_000, Uint8Array.of(0x0a, 0));
      return join(
        OPENING,
        times(20, (call) => grpcCall(call, 'KV/Txn', message)),
      );
    },
  },
  {
    name: 'streams that are reset at once',
    connections: 4,
    sends: () => {
      return join(
        OPENING,
        times(60_000, (call) => join(grpcHeaders(call, 'KV/Range'), reset(call))),
      );
    },
    reads: true,
  },
  {
    name: 'requests for metrics',
    connections: 4,
    sends: () =>
      join(
        nativeHello(),
        times(20_000, (id) =>
          nativeRequest({ type: 'examine', id, diagnostic: { type: 'metrics' } }),
        ),
      ),
  },
  {
    name: 'requests for the status',
    connections: 20,
    sends: () =>
      join(
        OPENING,
        times(10_000, (call) => grpcCall(call, 'Maintenance/Status', join())),
      ),
    reads: true,
  },
  {
    name: 'pipelined requests',
    connections: 100,
    sends: () => times(5000, () => httpRequest('GET /metrics')),
    reads: true,
    logs: /more than 1000 requests wait/,
  },
  {
    name: 'unread pages in HTTP/2',
    connections: 20,
    sends: () =>
      join(
        OPENING,
        times(5000, (call) => http2Request(call, 'GET /')),
      ),
    logs: BACKLOG,
  },
  {
    name: 'requests for metrics in HTTP/2 that are reset at once',
    connections: 20,
    sends: () =>
      join(
        OPENING,
        times(10_000, (call) => join(http2Request(call, 'GET /metrics'), reset(call))),
      ),
    reads: true,
  },
  {
    name: 'idle connections of the page',
    connections: 2200,
    sends: () => httpRequest('GET /livez'),
    logs: /connections are still in their handshake/,
  },
];

const SETUP = {
  hasTls: false,
  page: 'node',
  electionTimeoutMs: 1_000,
  serviceLimits: { maxBacklogBytes: MAX_BACKLOG_BYTES },
} as const;

const STEP = process.env['TEST_QUICK'] === '1' ? 4 : 1;
const TRIED = FLOODS.filter((_, at) => at % STEP === 0);

for (const { name, connections, sends, reads, keys = 0, logs } of TRIED) {
  test(`[CONN-3] [CONN-4] the leader stays and serves others beside ${name}`, async () => {
    const bytes = sends();
    await using cluster = await SmallCluster.start(SETUP);
    await cluster.fill(keys);
    await cluster.survives(async () => {
      const sockets: Socket[] = [];
      while (sockets.length < connections) {
        const socket = await cluster.dial();
        sockets.push(reads === true ? socket.resume() : socket);
        socket.write(bytes.subarray(0, FIRST_BYTES));
      }
      // The node has accepted all of them after this, so the rest of all arrives together.
      await cluster.put('accepted', '');
      for (const socket of sockets) socket.write(bytes.subarray(FIRST_BYTES));
      const isLogged = (line: string): boolean => logs!.test(line);
      const { leader } = cluster;
      if (logs !== undefined)
        await until('a cut', () => leader.log.some(isLogged) || !leader.lives, {
          withinMs: CUT_PATIENCE_MS,
        });
      await sleep(SETTLE_MS);
      const { peaks } = await leader.report();
      assert.ok(peaks['holdfast_connection_memory_bytes backlog']! < 1.25 * MAX_BACKLOG_BYTES);
      assert.ok(peaks['holdfast_connection_memory_bytes heap']! < 1.25 * MAX_HEAP_BYTES);
    });
  });
}
