/** The bytes of requests in each protocol, for tests that send them without a client. */
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { codec } from '../../src/gateways/etcd/api/index.ts';
import { frameMessage } from '../../src/gateways/etcd/grpc/messages.ts';
import { encodeHeaders } from '../../src/gateways/http2/index.ts';
import { encodeRequest, REQUEST_FRAME, type Request } from '../../src/protocol/index.ts';
import { encodeQuery } from '../../src/registry/index.ts';
import {
  CLIENT_PROTOCOL_VERSION,
  encodeClientHello,
  encodeFrame,
  encodeHello,
  PROTOCOL_VERSION,
} from '../../src/wire/index.ts';
import { END_HEADERS, END_STREAM, frame, Type } from '../http2/support/raw-client.ts';

const MAX_DATA_BYTES = 16_384;
const GET_BIG = encodeQuery({ type: 'get', key: 'big' });

export function join(...parts: readonly (string | Uint8Array)[]): Buffer {
  return Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part)));
}

/** `make` gets the numbers from 1 on. */
export function times(count: number, make: (number: number) => Uint8Array): Buffer {
  return Buffer.concat(Array.from({ length: count }, (_, i) => make(i + 1)));
}

export function nativeHello(clusterName = ''): Uint8Array {
  const hello = {
    clientProtocolVersion: CLIENT_PROTOCOL_VERSION,
    newestLevel: NEWEST_LEVEL,
    clusterName,
  };
  const payload = encodeClientHello(hello);
  return encodeHello({ streamKind: 'client', version: PROTOCOL_VERSION, payload });
}

export function nativeRequest(request: Request): Uint8Array {
  return encodeFrame(REQUEST_FRAME, encodeRequest(request));
}

export function nativeGet(id: number, query: Uint8Array = GET_BIG): Uint8Array {
  return nativeRequest({ type: 'query', id, timeoutMs: 0, consistency: 'local', query });
}

/** Opens the stream of the call with this number. */
export function grpcHeaders(call: number, method: string, more = {}): Buffer {
  const request = { ':method': 'POST', ':scheme': 'http', ':path': `/etcdserverpb.${method}` };
  const block = encodeHeaders({ ...request, 'content-type': 'application/grpc', ...more });
  return frame(Type.headers, END_HEADERS, 2 * call - 1, block);
}

/** An HTTP/2 request that is not gRPC. The body of a `POST` is still to come. */
export function http2Request(call: number, line: string): Buffer {
  const [method = '', path = ''] = line.split(' ');
  const request = {
    ':method': method,
    ':scheme': 'http',
    ':path': path,
    ':authority': 'localhost',
  };
  const flags = method === 'GET' ? END_HEADERS | END_STREAM : END_HEADERS;
  return frame(Type.headers, flags, 2 * call - 1, encodeHeaders(request));
}

/** A call with one message, which has to fit into the first window of 65,535 bytes. */
export function grpcCall(call: number, method: string, message: Uint8Array, more = {}): Buffer {
  const body = frameMessage(message);
  const count = Math.ceil(body.length / MAX_DATA_BYTES);
  const data = times(count, (part) => {
    const bytes = body.subarray((part - 1) * MAX_DATA_BYTES, part * MAX_DATA_BYTES);
    return frame(Type.data, part === count ? END_STREAM : 0, 2 * call - 1, bytes);
  });
  return join(grpcHeaders(call, method, more), data);
}

export function grpcGet(call: number): Buffer {
  return grpcCall(call, 'KV/Range', codec.encode('RangeRequest', { key: Buffer.from('big') }));
}

/** @param line method and path */
export function httpRequest(line: string, body = '', length: number = body.length): Buffer {
  return join(`${line} HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${length}\r\n\r\n`, body);
}

export function jsonGet(key = 'big'): Buffer {
  const body = JSON.stringify({ key: Buffer.from(key).toString('base64') });
  return httpRequest('POST /v3/kv/range', body);
}
