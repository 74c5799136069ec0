import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  FieldReader,
  FieldWriter,
  HoldfastError,
  MalformedBytesError,
  NEWEST_LEVEL,
} from '../../src/base/index.ts';
import {
  CLIENT_PROTOCOL_VERSION,
  decodeClientHello,
  decodeClientWelcome,
  decodeHelloReply,
  encodeClientHello,
  encodeClientWelcome,
  encodeFrame,
  encodeHello,
  encodeHelloReply,
  formatAddress,
  HelloReader,
  parseAddress,
  PROTOCOL_VERSION,
  checkClient,
  WireError,
  type Opening,
} from '../../src/wire/index.ts';
import { concat, cutAt } from './support/bytes.ts';

const PAYLOAD = new TextEncoder().encode('who I am');

function read(chunks: readonly Uint8Array[], expecting: 'hello' | 'helloReply' = 'hello'): Opening {
  const reader = new HelloReader(expecting);
  for (const chunk of chunks) {
    const opening = reader.push(chunk);
    if (opening !== undefined) return opening;
  }
  throw new Error('the opening is not complete');
}

function assertBroken(bytes: Uint8Array, rule: string, message: RegExp): void {
  assert.throws(
    () => read([bytes]),
    (error) => error instanceof WireError && error.rule === rule && message.test(error.message),
  );
}

test('[NET-7] a hello is read however it is cut, and what follows it is kept', () => {
  for (const streamKind of ['peer', 'bulk', 'client'] as const) {
    const hello = encodeHello({ streamKind, version: PROTOCOL_VERSION, payload: PAYLOAD });
    const stream = concat([hello, encodeFrame(40, PAYLOAD)]);
    for (let cut = 0; cut < stream.length; cut++) {
      const reader = new HelloReader('hello');
      let opening: Opening | undefined = undefined;
      for (const chunk of cutAt(stream, [cut])) {
        if (opening === undefined) opening = reader.push(chunk);
        else opening.decoder.push(chunk);
      }
      assert.equal(opening?.streamKind, streamKind);
      assert.deepEqual(opening?.frame.head.slice(), PAYLOAD);
      assert.equal(opening?.decoder.next()?.kind, 40, `cut at ${cut}`);
    }
  }
});

test('[NET-7] a foreign protocol is detected at the first byte that differs', () => {
  const http = new TextEncoder().encode('GET / HTTP/1.1\r\n');
  assertBroken(http, 'wrong-magic', /HTTP request/);
  const http2 = new TextEncoder().encode('PRI * HTTP/2.0\r\n');
  assertBroken(http2, 'wrong-magic', /an etcd client\? The option `etcd` is off/);
  assertBroken(http.subarray(0, 1), 'wrong-magic', /not Holdfast/);
  assertBroken(Uint8Array.of(0x16, 3, 1, 2, 0), 'wrong-magic', /TLS/);
  assertBroken(new TextEncoder().encode('HLDX'), 'wrong-magic', /not Holdfast/);
});

test('[LEVEL-3] the highest version that both sides know is spoken', () => {
  const hello = { streamKind: 'peer', payload: PAYLOAD } as const;
  const spoken = [4, 5, 400].map((version) => read([encodeHello({ ...hello, version })]).version);
  assert.deepEqual(spoken, [4, 4, 4]);
  const reply = { type: 'accepted', payload: PAYLOAD } as const;
  for (const version of [3, 4]) {
    const opening = read([encodeHelloReply({ streamKind: 'peer', version }, reply)], 'helloReply');
    assert.equal(opening.version, version);
  }
});

test('[NET-7] wrong versions and unknown stream kinds are rejected', () => {
  const hello = { streamKind: 'peer', version: PROTOCOL_VERSION, payload: PAYLOAD } as const;
  const older = encodeHello({ ...hello, version: 2 });
  assertBroken(older, 'wrong-version', /before 0\.8\.0/);
  const beyond = encodeHelloReply(
    { streamKind: 'peer', version: 5 },
    { type: 'accepted', payload: PAYLOAD },
  );
  assert.throws(() => read([beyond], 'helloReply'), /version 5, supported is 4/);
  const unknown = encodeHello(hello).slice();
  unknown[6] = 9;
  assertBroken(unknown, 'unknown-stream-kind', /9/);
});

test('[NET-7] a hello may be neither long nor another frame', () => {
  const payload = new Uint8Array(70_000);
  const long = encodeHello({ streamKind: 'peer', version: PROTOCOL_VERSION, payload });
  assertBroken(long, 'too-large', /limit/);
  const responded = { streamKind: 'peer', version: PROTOCOL_VERSION } as const;
  const reply = encodeHelloReply(responded, { type: 'accepted', payload: PAYLOAD });
  assertBroken(reply, 'unexpected-frame', /kind 2/);
});

test('[NET-7] replies are read back: accepted with a payload, rejected with a reason', () => {
  for (const reply of [
    { type: 'accepted', payload: PAYLOAD },
    { type: 'refused', code: 'wrong-cluster', reason: 'größer' },
  ] as const) {
    const responded = { streamKind: 'client', version: PROTOCOL_VERSION } as const;
    const opening = read([encodeHelloReply(responded, reply)], 'helloReply');
    const decoded = decodeHelloReply(opening.frame.head.slice());
    assert.deepEqual(decoded, reply);
  }
  assert.throws(() => decodeHelloReply(Uint8Array.of(7)), MalformedBytesError);
  assert.throws(() => decodeHelloReply(new Uint8Array(0)), MalformedBytesError);
});

test("[NET-23] a client's hello and its welcome are read back", () => {
  const names = { nodeId: 'a', clusterName: 'c', clusterId: 'x', leaderAddress: '[::1]:7400' };
  const hello = { clientProtocolVersion: 6, newestLevel: 7, clusterName: 'häuser' };
  assert.deepEqual(decodeClientHello(encodeClientHello(hello)), hello);
  assert.deepEqual(decodeClientWelcome(encodeClientWelcome(names)), names);
  const other = new FieldWriter().number(1, CLIENT_PROTOCOL_VERSION + 1).finish();
  assert.throws(() => decodeClientWelcome(other), MalformedBytesError);
});

test('[WHO-4] a hello names the program of the client', () => {
  const plain = {
    clientProtocolVersion: CLIENT_PROTOCOL_VERSION,
    newestLevel: NEWEST_LEVEL,
    clusterName: 'c',
  };
  const program = { name: '夜間\nバッチ', host: 'web-1', pid: 17 };
  const understood = decodeClientHello(encodeClientHello({ ...plain, program }));
  assert.deepEqual(understood, { ...plain, program: { ...program, name: '夜間\\nバッチ' } });
  assert.deepEqual(decodeClientHello(encodeClientHello(plain)), plain);
});

test('[API-902] a hello asks for the fields of errors, which 0.8.0 strips otherwise', () => {
  const hello = { clientProtocolVersion: 6, newestLevel: 7, clusterName: 'c' };
  assert.equal(new FieldReader(encodeClientHello(hello)).number(6), 1);
});

test('[LEVEL-3] a client that knows more is accepted', () => {
  const hello = {
    clientProtocolVersion: CLIENT_PROTOCOL_VERSION + 3,
    newestLevel: NEWEST_LEVEL,
    clusterName: 'mine',
  };
  const more = new FieldWriter().text(999, 'of a later release').finish();
  const understood = decodeClientHello(concat([encodeClientHello(hello), more]));
  assert.deepEqual(understood, hello);
  assert.equal(checkClient(understood, 'mine'), undefined);
});

test('[NET-23] a client of another cluster or version is rejected, one naming none is not', () => {
  const hello = {
    clientProtocolVersion: CLIENT_PROTOCOL_VERSION,
    newestLevel: NEWEST_LEVEL,
    clusterName: 'mine',
  };
  assert.equal(checkClient(hello, 'mine'), undefined);
  assert.equal(checkClient({ ...hello, clusterName: '' }, 'mine'), undefined);
  assert.equal(checkClient(hello, 'other')?.code, 'wrong-cluster');
  assert.equal(checkClient({ ...hello, clientProtocolVersion: 5 }, 'mine')?.code, 'wrong-version');
});

test('[NET-28] addresses are read and written, IPv6 in brackets', () => {
  for (const text of ['127.0.0.1:7400', 'node-1.example:65535', '[::1]:0']) {
    assert.equal(formatAddress(parseAddress(text)), text);
  }
  assert.deepEqual(parseAddress('[fe80::1]:7400'), { host: 'fe80::1', port: 7400 });
  for (const text of ['', 'host', ':7400', 'host:', 'host:65536', 'a b:1', '::1:7400', 'h:-1']) {
    assert.throws(
      () => parseAddress(text),
      (error) => error instanceof HoldfastError && error.code === 'invalid-argument',
      text,
    );
  }
});
