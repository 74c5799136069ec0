/** The table of a node's entry points, by the phase in which a client stalls. */
import { frame, GET, RawClient, Type, uint32 } from '../http2/support/raw-client.ts';
import {
  grpcGet,
  grpcHeaders,
  http2Request,
  httpRequest,
  join,
  jsonGet,
  nativeGet,
  nativeHello,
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
