/** The tables of a node's entry points: by the phase in which a client stalls, and by its wait. */
import { codec } from '../../src/gateways/etcd/api/index.ts';
import { frameMessage } from '../../src/gateways/etcd/grpc/messages.ts';
import { UNFILTERED } from '../../src/protocol/index.ts';
import { encodeQuery, type LockHolder } from '../../src/registry/index.ts';
import { END_STREAM, frame, GET, RawClient, Type, uint32 } from '../http2/support/raw-client.ts';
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
import type { Dial, Setup } from './small-cluster.ts';

export interface Case extends Dial {
  readonly name: string;
  /** The labels under which the node counts the connection. */
  readonly protocol: string;
  readonly phase: string;
  readonly sends: Uint8Array;
  /** Sent again and again, which must not keep the connection open. */
  readonly trickles?: Uint8Array;
}

type Cell = readonly [phase: string, name: string, sends: Uint8Array, more?: Partial<Case>];

/** More responses of 1 MB than the buffers of both kernels take. */
const UNREAD = 12;
const NOTHING = join();
const BYTE = { trickles: join('x') };
const PING = { trickles: frame(Type.ping, 0, 0, '00'.repeat(8)) };
const OPENING = RawClient.opening();
const WIDE_WINDOWS = join(
  RawClient.opening(`0004${uint32(2 ** 30)}`),
  frame(Type.window, 0, 0, uint32(2 ** 30)),
);
const PART_OF_GET = join(nativeHello(), nativeGet(1, new Uint8Array(100_000)).subarray(0, 100));
const PART_OF_PUT = join(OPENING, grpcHeaders(1, 'KV/Put'), frame(Type.data, 0, 1, '0000001000'));

const NATIVE: readonly Cell[] = [
  ['hello', 'half a hello', nativeHello().subarray(0, 12), { protocol: 'unknown' }],
  ['body', 'half a frame header', join(nativeHello(), nativeGet(1).subarray(0, 5))],
  ['body', 'a request byte by byte', PART_OF_GET, BYTE],
  ['response', 'unread responses', join(nativeHello(), times(UNREAD, nativeGet))],
  ['idle', 'no request', nativeHello()],
  ['closing', 'half open after a rejection', nativeHello('another'), { protocol: 'unknown' }],
];

const GRPC: readonly Cell[] = [
  ['headers', 'half a preface', OPENING.subarray(0, 10)],
  ['headers', 'a header block without end', join(OPENING, frame(Type.headers, 0, 1, GET))],
  ['headers', 'half a frame', join(OPENING, grpcHeaders(1, 'KV/Range').subarray(0, 15))],
  ['body', 'a call without its message', join(OPENING, grpcHeaders(1, 'KV/Range')), PING],
  ['body', 'a stream without its request', join(OPENING, grpcHeaders(1, 'KV/RangeStream')), PING],
  ['body', 'half a message', PART_OF_PUT, PING],
  ['response', 'a window that stays closed', join(OPENING, grpcGet(1)), PING],
  ['response', 'unread responses', join(WIDE_WINDOWS, times(UNREAD, grpcGet)), PING],
  ['idle', 'no reply to a ping', join(OPENING, grpcHeaders(1, 'Watch/Watch'))],
  ['closing', 'half open after GOAWAY', join(OPENING, frame(Type.goAway, 0, 0, '00'.repeat(8)))],
];

const JSON_API: readonly Cell[] = [
  // Until the headers are complete, nothing shows which API they are for.
  [
    'headers',
    'headers byte by byte',
    join('POST /v3/kv/put HTTP/1.1\r\nx'),
    { ...BYTE, protocol: 'http' },
  ],
  ['headers', 'half a second request', join(jsonGet('absent')), { trickles: join('\r\n') }],
  ['body', 'a body byte by byte', httpRequest('POST /v3/kv/put', '{', 100_000), BYTE],
  ['response', 'unread responses', times(UNREAD, () => jsonGet())],
  ['idle', 'no second request', jsonGet('absent')],
];

const OTHER_HTTP2: readonly Cell[] = [
  ['body', 'a request without its body', join(OPENING, http2Request(1, 'POST /v3/kv/put')), PING],
  ['body', 'a stream without a message', join(OPENING, http2Request(1, 'POST /v3/watch')), PING],
  [
    'response',
    'no window',
    join(RawClient.opening('000400000000'), http2Request(1, 'GET /version')),
    PING,
  ],
  ['idle', 'no second request', join(OPENING, http2Request(1, 'GET /version'))],
];

const PAGE: readonly Cell[] = [
  ['headers', 'headers byte by byte', join('GET / HTTP/1.1\r\nx'), BYTE],
  ['body', 'half a body', httpRequest('POST /login', '{', 100)],
  ['body', 'a body that goes on after 404', httpRequest('POST /absent', '{', 100_000), BYTE],
  ['response', 'unread responses', times(UNREAD, () => httpRequest('GET /ui/key?key=big'))],
  ['idle', 'no second request', httpRequest('GET /livez')],
];

function row(way: string, cells: readonly Cell[], common: Partial<Case> = {}): Case[] {
  return cells.map(([phase, name, sends, more]) => {
    return { name: `${way}, ${phase}: ${name}`, protocol: way, phase, sends, ...common, ...more };
  });
}

/** The phases before the node knows the protocol. */
function openings({ hasTls, page }: Setup): Case[] {
  const noTls = { lacks: 'tls' } as const;
  const handshakes: Cell[] = [
    ['handshake', 'no byte', NOTHING, noTls],
    ['handshake', 'byte by byte', Uint8Array.of(0x16, 3, 1, 2, 0), { ...noTls, ...BYTE }],
  ];
  const noCertificate = { lacks: 'certificate' } as const;
  const rejected: Cell[] = [
    ['closing', 'a hello without a certificate', nativeHello(), noCertificate],
    ['closing', 'HTTP without a certificate', httpRequest('GET /'), noCertificate],
    ['closing', 'gRPC without a certificate', OPENING, noCertificate],
  ];
  const ofNode: Cell[] = [
    ['hello', 'no byte', NOTHING],
    ...(hasTls ? [...handshakes, ...rejected] : []),
  ];
  const ofPage: Cell[] = [
    ['headers', 'no byte', NOTHING, { protocol: 'http' }],
    ...(hasTls ? handshakes : []),
  ];
  return [
    ...row("the node's port", ofNode, { protocol: 'unknown' }),
    ...row("the page's port", page === 'own' ? ofPage : [], { protocol: 'unknown', toPage: true }),
  ];
}

export function casesFor(setup: Setup): Case[] {
  return [
    ...openings(setup),
    ...row('native', NATIVE),
    ...row('grpc', GRPC),
    ...row('json', JSON_API),
    ...row('HTTP/2', OTHER_HTTP2, { protocol: 'http' }),
    ...row('page', PAGE, { protocol: 'http', toPage: true }),
  ];
}

/** A client that waits for the node. */
export interface Wait {
  readonly name: string;
  readonly sends: Uint8Array;
  /** What a live client sends again and again. */
  readonly trickles?: Uint8Array;
  /** The node stops reading, so the client's FIN waits behind unread input. */
  readonly isPaused?: boolean;
}

/** The name of a lock that others hold, in Holdfast's API and in etcd's. Its key never changes. */
export const HELD = 'held';
const HELD_BASE64 = Buffer.from(HELD).toString('base64');
export const JSON_LOCK: Buffer = httpRequest('POST /v3/lock/lock', `{"name":"${HELD_BASE64}"}`);
const WATCH_BODY = `{"create_request":{"key":"${HELD_BASE64}"}}`;
const JSON_WATCH = httpRequest('POST /v3/watch', WATCH_BODY);
/**
 * Node.js itself responds to this request with 417. Behind an open response it queues these, and
 * stops reading once they exceed its output buffer of at most 64 kB.
 */
const UNKNOWN_EXPECTATION = join('GET / HTTP/1.1\r\nhost: localhost\r\nexpect: x\r\n\r\n');
const PIPELINE = times(1_000, () => UNKNOWN_EXPECTATION);
/**
 * This also fills the socket's input buffer in each version of Node.js. The rest fits into the
 * kernel's buffer: a client's system would keep a closed socket with unsent data for minutes.
 */
const LONG_PIPELINE = times(2_400, () => UNKNOWN_EXPECTATION);
/** More cancelled calls than the node lets run before it stops reading. */
const CANCELLED_CALLS = 1_200;
const PAUSED = { isPaused: true };

function grpcLock(call: number): Buffer {
  const message = codec.encode('LockRequest', { name: Buffer.from(HELD) });
  return grpcCall(call, '', message, { ':path': '/v3lockpb.Lock/Lock' });
}

function grpcPut(call: number): Buffer {
  return grpcCall(call, 'KV/Put', codec.encode('PutRequest', { key: Buffer.from('k') }));
}

function cancel(call: number): Buffer {
  return frame(Type.reset, 0, 2 * call - 1, uint32(8));
}

function cancelled(request: (call: number) => Buffer): Buffer {
  return join(
    OPENING,
    times(CANCELLED_CALLS, (call) => join(request(call), cancel(call))),
  );
}

/**
 * The waits that may last for ever.
 * @param queued an entry that waits in the queue of the lock `HELD`
 */
export function endlessWaits(queued: LockHolder): Wait[] {
  const range = { start: HELD, end: `${HELD}0`, from: 1, filter: UNFILTERED };
  const watch = nativeRequest({ type: 'watch', id: 1, ...range });
  const grant = nativeRequest({ type: 'awaitGrant', id: 1, name: HELD, ...queued });
  const create = codec.encode('WatchRequest', { create_request: { key: Buffer.from(HELD) } });
  const grpcWatch = join(
    grpcHeaders(1, 'Watch/Watch'),
    frame(Type.data, 0, 1, frameMessage(create)),
  );
  const body = frame(Type.data, END_STREAM, 1, join(WATCH_BODY));
  const http2Watch = join(http2Request(1, 'POST /v3/watch'), body);
  return [
    { name: 'native, a watch', sends: join(nativeHello(), watch) },
    { name: 'native, a lock', sends: join(nativeHello(), grant) },
    { name: 'grpc, a watch', sends: join(OPENING, grpcWatch), ...PING },
    { name: 'grpc, a lock', sends: join(OPENING, grpcLock(1)), ...PING },
    { name: 'HTTP/2, a watch', sends: join(OPENING, http2Watch), ...PING },
    { name: 'json, a watch', sends: JSON_WATCH },
    { name: 'json, a lock', sends: JSON_LOCK },
    { name: 'json, a request behind a watch', sends: join(JSON_WATCH, jsonGet()) },
    { name: 'json, a pipeline behind a lock', sends: join(JSON_LOCK, PIPELINE), ...PAUSED },
    {
      name: 'json, a long pipeline behind a watch',
      sends: join(JSON_WATCH, LONG_PIPELINE),
      ...PAUSED,
    },
  ];
}

/** The clients that have stopped reading, so that the node has stopped reading from them. */
export const BACKPRESSURE: readonly Wait[] = [
  { name: 'native, unread responses', sends: join(nativeHello(), times(UNREAD, nativeGet)) },
  { name: 'grpc, unread responses', sends: join(WIDE_WINDOWS, times(UNREAD, grpcGet)) },
  { name: 'json, unread responses', sends: times(UNREAD, () => jsonGet()) },
];

const LINEARIZABLE_GET = nativeRequest({
  type: 'query',
  id: 1,
  timeoutMs: 600_000,
  consistency: 'linearizable',
  query: encodeQuery({ type: 'get', key: HELD }),
});

/** The requests that wait because the node has no quorum. */
export const WITHOUT_QUORUM: readonly Wait[] = [
  { name: 'native, a read', sends: join(nativeHello(), LINEARIZABLE_GET) },
  { name: 'grpc, a write', sends: join(OPENING, grpcPut(1)) },
  { name: 'grpc, cancelled writes', sends: cancelled(grpcPut) },
  { name: 'grpc, cancelled locks', sends: cancelled(grpcLock) },
  { name: 'json, a read', sends: jsonGet(HELD) },
  { name: 'json, a lock', sends: JSON_LOCK },
];
