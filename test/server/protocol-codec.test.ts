import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MalformedBytesError } from '../../src/base/index.ts';
import {
  UNFILTERED,
  checkRequest,
  decodeRequest,
  decodeResponse,
  encodeRequest,
  encodeResponse,
  frameRequest,
  frameResponse,
  MAX_REQUEST_TIMEOUT_MS,
  REQUEST_FRAME,
  RESPONSE_FRAME,
  UnknownRequestError,
  type Request,
  type Response,
} from '../../src/protocol/index.ts';
import { FrameDecoder, FrameWriter } from '../../src/wire/index.ts';
import { anyRequest, anyResponse } from './support/arbitraries.ts';

const RUNS = { numRuns: 300 };

test('[SRV-1] every request survives its encoding', async () => {
  await fc.assert(
    fc.property(anyRequest, (request) => {
      assert.deepEqual(plain(decodeRequest(encodeRequest(request))), plain(request));
    }),
    RUNS,
  );
});

test('[SRV-1] every response survives its encoding', async () => {
  await fc.assert(
    fc.property(anyResponse, (response) => {
      assert.deepEqual(plain(decodeResponse(encodeResponse(response))), plain(response));
    }),
    RUNS,
  );
});

test('[SRV-2] a payload is decoded as a view of what arrived, not as a copy', () => {
  const command = Uint8Array.of(1, 2, 3);
  const asked = encodeRequest({ type: 'propose', id: 1, timeoutMs: 5, command });
  const request = decodeRequest(asked);
  assert.equal(request.type, 'propose');
  assert.equal(request.command.buffer, asked.buffer);
  const responded = encodeResponse({ type: 'ok', id: 1, payload: command });
  const response = decodeResponse(responded);
  assert.equal(response.type, 'ok');
  assert.equal(response.payload.buffer, responded.buffer);
});

test('[SRV-2] a large payload goes to the socket uncopied', () => {
  const written: Uint8Array[] = [];
  const frames = new FrameWriter(sinkInto(written), { maxFrameBytes: 1 << 20 });
  const payload = new Uint8Array(100_000).fill(7);
  frameResponse(frames, { type: 'watchEvents', id: 9, payload });
  frameRequest(frames, { type: 'propose', id: 10, timeoutMs: 1, command: payload });
  frames.flush();
  assert.equal(written.filter((chunk) => chunk.buffer === payload.buffer).length, 2);

  const decoder = new FrameDecoder({ maxFrameBytes: 1 << 20 });
  for (const chunk of written) decoder.push(chunk);
  const first = decoder.next();
  assert.equal(first?.kind, RESPONSE_FRAME);
  assert.deepEqual(
    plain(decodeResponse(first.head)),
    plain({ type: 'watchEvents', id: 9, payload }),
  );
  const second = decoder.next();
  assert.equal(second?.kind, REQUEST_FRAME);
  assert.equal(decodeRequest(second.head).id, 10);
});

test('[SRV-3] a truncated message is rejected, wherever it is cut before its payload', async () => {
  const requests: Request[] = [
    { type: 'watch', id: 300, start: 'from', end: 'to', from: 77, filter: UNFILTERED },
    { type: 'cancel', id: 300 },
    { type: 'watchCredit', id: 300, bytes: 5000 },
    { type: 'status', id: 300 },
    {
      type: 'member',
      id: 300,
      timeoutMs: 900,
      change: { type: 'add', id: 'd', address: 'h:1', promote: true },
    },
    { type: 'transfer', id: 300, timeoutMs: 900, to: 'b' },
    { type: 'backup', id: 300, timeoutMs: 900, consistency: 'local' },
  ];
  for (const request of requests) {
    const bytes = encodeRequest(request);
    for (let length = 0; length < bytes.length; length++) {
      assert.throws(() => decodeRequest(bytes.subarray(0, length)), MalformedBytesError);
    }
  }
  await fc.assert(
    fc.property(anyResponse, fc.nat(), (response, at) => {
      if ('payload' in response) return;
      const bytes = encodeResponse(response);
      const cut = bytes.subarray(0, at % bytes.length);
      assert.throws(() => decodeResponse(cut), MalformedBytesError);
    }),
    RUNS,
  );
});

test('[SRV-3] unknown tags and other versions are rejected', () => {
  const status = encodeRequest({ type: 'status', id: 1 });
  assert.throws(() => decodeRequest(Uint8Array.of(status[0]!, 99, 1)), /requests of type 99/);
  assert.throws(() => decodeRequest(Uint8Array.of(9, ...status.subarray(1))), /version 9/);
  assert.throws(() => decodeRequest(Uint8Array.of(status[0]!, status[1]!, 0)), /id 0/);
  assert.throws(() => decodeResponse(Uint8Array.of(status[0]!, 99, 1)), /unknown response type/);
  assert.throws(
    () => decodeResponse(encodeResponse({ type: 'watchStarted', id: 0, revision: 1 })),
    /id 0/,
  );
});

test('[LEVEL-4] what a later release adds to messages is passed over', () => {
  const command = Uint8Array.of(7, 8);
  const request = { type: 'propose', id: 3, timeoutMs: 0, command } as const;
  const bytes = encodeRequest(request);
  const at = bytes.length - command.length - 1;
  assert.equal(bytes[at], 0, 'before the payload stands how much was added');
  const longer = Uint8Array.of(...bytes.subarray(0, at), 2, 5, 5, ...command);
  assert.deepEqual(plain(decodeRequest(longer)), plain(request));
  const status = encodeRequest({ type: 'status', id: 1 });
  assert.equal(decodeRequest(Uint8Array.of(...status, 0)).type, 'status');
  const unknown = Uint8Array.of(status[0]!, 99, 4);
  assert.throws(
    () => decodeRequest(unknown),
    (error) => error instanceof UnknownRequestError && error.id === 4,
  );
});

test('[SRV-3] no bytes make a decoder do anything but decode or reject', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 64 }), fc.nat({ max: 10 }), (noise, tag) => {
      const bytes = Uint8Array.of(1, tag, ...noise);
      for (const decode of [decodeRequest, decodeResponse]) {
        try {
          decode(bytes);
        } catch (error) {
          assert.ok(error instanceof MalformedBytesError, String(error));
        }
      }
    }),
    { numRuns: 2000 },
  );
});

const NO_BYTES = new Uint8Array(0);
const GREEDY_VARINT = new Uint8Array([0x80, 0x80, 0x80, 0x80, 0x80, 0x01]);

test('[SRV-4] a patience is whole milliseconds, cut to one day', () => {
  assert.equal(sent(0.2), 1);
  assert.equal(sent(-5), 0);
  assert.equal(sent(Infinity), MAX_REQUEST_TIMEOUT_MS);
  // A request from a client that does not clamp its timeout of 2^35 ms.
  const query = { type: 'leaderQuery', id: 1, timeoutMs: 0, query: NO_BYTES } as const;
  const none = encodeRequest(query);
  const greedy = decodeRequest(
    Buffer.concat([none.subarray(0, -2), GREEDY_VARINT, none.subarray(-1)]),
  );
  assert.equal(greedy.type === 'leaderQuery' && greedy.timeoutMs, MAX_REQUEST_TIMEOUT_MS);
});

test('[SRV-5] what people type is rejected with the rule it breaks', () => {
  assert.equal(messageOf(add('d', '10.0.0.4:7400')), undefined);
  assert.equal(messageOf(add('d', '[::1]:7400')), undefined);
  assert.match(messageOf(add('', 'h:1')) ?? '', /^id: a node id must consist of/);
  assert.match(messageOf(add('d', 'nowhere')) ?? '', /^address: an address must be host:port/);
  assert.match(messageOf(add('d', 'h:70000')) ?? '', /port up to 65535/);
  const to = { type: 'transfer', id: 1, timeoutMs: 0 } as const;
  assert.equal(messageOf({ ...to, to: '' }), undefined);
  assert.match(messageOf({ ...to, to: 'a b' }) ?? '', /node id must consist of/);
  const watch = { type: 'watch', id: 1, from: 0, filter: UNFILTERED } as const;
  assert.equal(messageOf({ ...watch, start: 'a', end: undefined }), undefined);
  assert.match(messageOf({ ...watch, start: 'b', end: 'a' }) ?? '', /must be after its start/);
  assert.match(
    messageOf({ ...watch, start: 'x'.repeat(70_000), end: undefined }) ?? '',
    /too long/,
  );
});

function sent(timeoutMs: number): number {
  const request = decodeRequest(encodeRequest({ type: 'transfer', id: 1, timeoutMs, to: '' }));
  assert.equal(request.type, 'transfer');
  return request.timeoutMs;
}

function add(id: string, address: string): Request {
  const change = { type: 'add', id, address, promote: true } as const;
  return { type: 'member', id: 1, timeoutMs: 0, change };
}

function messageOf(request: Request): string | undefined {
  return checkRequest(request)?.message;
}

/** Views compare by class too: compare contents only. */
function plain(message: Request | Response): unknown {
  return JSON.parse(
    JSON.stringify(message, (_, value: unknown) =>
      value instanceof Uint8Array ? Buffer.from(value).toString('hex') : value,
    ),
  );
}

function sinkInto(written: Uint8Array[]): ConstructorParameters<typeof FrameWriter>[0] {
  return {
    destroyed: false,
    writableLength: 0,
    cork: () => undefined,
    uncork: () => undefined,
    write: (bytes) => written.push(bytes) > 0,
  };
}
