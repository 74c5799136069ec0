/** Calls of gRPC: their messages, both ways, and how they end. */
import assert from 'node:assert/strict';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { after, test } from 'node:test';
import * as fc from 'fast-check';
import { ConnectionTracker } from '../../src/connections/index.ts';
import { GrpcServer, OK, type Call, type CallHandler } from '../../src/gateways/etcd/grpc/index.ts';
import { frameMessage, MessageReader } from '../../src/gateways/etcd/grpc/messages.ts';
import { statusOf } from './support/client.ts';
import { bytes } from './support/node.ts';
import {
  encodeHeaders,
  IGNORED,
  type Stream,
  type StreamHandler,
} from '../../src/gateways/http2/index.ts';

const MAX_MESSAGE_BYTES = 2 * 1024 * 1024;

function notGrpc(stream: Stream): StreamHandler {
  stream.end(encodeHeaders({ ':status': '404' }));
  return IGNORED;
}

/** Handles calls with `begin`, and returns a client. */
async function serve(begin: (call: Call) => Partial<CallHandler>): Promise<ClientHttp2Session> {
  const rest = { message: () => undefined, halfClosed: () => undefined, closed: () => undefined };
  const peer = {
    begin: (call: Call) => ({ ...rest, ...begin(call) }),
    closed: () => undefined,
  };
  const apiServer = new GrpcServer({
    onConnection: () => peer,
    maxMessageBytes: () => MAX_MESSAGE_BYTES,
    availability: () => 'open',
    isClosed: () => false,
    endStreams: () => undefined,
  });
  const tracker = new ConnectionTracker(() => undefined);
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    apiServer.serve(tracker.accept(socket).socket, () => notGrpc);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, {
    maxSessionMemory: 100,
  });
  after(() => {
    session.destroy();
    // A paused socket does not see that its client has gone, and would keep this process alive.
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return session;
}

function post(session: ClientHttp2Session, headers = {}): ClientHttp2Stream {
  const common = { ':method': 'POST', ':path': '/a.B/C', 'content-type': 'application/grpc' };
  return session.request({ ...common, ...headers });
}

test('[HTTP2-8] messages are found in whatever pieces they arrive', async () => {
  const size = fc.oneof(fc.integer({ min: 0, max: 20 }), fc.integer({ min: 2000, max: 5000 }));
  const cuts = fc.array(fc.integer({ min: 1, max: 3000 }), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(fc.array(size, { maxLength: 8 }), cuts, fc.nat(3), (sizes, pieces, pause) => {
      const messages = sizes.map((length, i) => Buffer.alloc(length, i + 1));
      const whole = Buffer.concat(messages.map(frameMessage));
      const reader = new MessageReader(MAX_MESSAGE_BYTES);
      const found: Uint8Array[] = [];
      const readAll = (): void => {
        for (let one = reader.next(); one !== undefined; one = reader.next()) found.push(one);
      };
      for (let at = 0, i = 0; at < whole.length; i++) {
        const end = at + pieces[i % pieces.length]!;
        reader.push(whole.subarray(at, end));
        // Now and then the receiver is busy.
        if (i % 4 >= pause) readAll();
        at = end;
      }
      readAll();
      assert.deepEqual(
        found.map((one) => Buffer.from(one)),
        messages,
      );
    }),
    { numRuns: 300 },
  );
});

test('[HTTP2-8] many large messages at once take turns, and all arrive', async () => {
  const session = await serve((call) => ({
    message: (message) => {
      call.send(Buffer.from(String(message.length)));
      call.end(OK);
    },
  }));
  const message = frameMessage(new Uint8Array(1_500_000));
  const calls = Array.from({ length: 40 }, () => {
    const call = post(session);
    call.end(message);
    return statusOf(call);
  });
  await Promise.all(calls);
});

test('[HTTP2-8] the next message waits until the one before is done', async () => {
  const order: string[] = [];
  const session = await serve((call) => ({
    message: async (message) => {
      order.push(`begin ${message[0]}`);
      await new Promise((resolve) => setTimeout(resolve, 2));
      order.push(`end ${message[0]}`);
    },
    halfClosed: () => call.end(OK),
  }));
  const call = post(session);
  for (const i of [1, 2, 3]) call.write(frameMessage(Uint8Array.of(i)));
  call.end();
  await statusOf(call);
  assert.deepEqual(order, ['begin 1', 'end 1', 'begin 2', 'end 2', 'begin 3', 'end 3']);
});

test('[HTTP2-8] the metadata and the timeout of a call are those of its headers', async () => {
  const seen: unknown[] = [];
  const session = await serve((call) => {
    seen.push([call.path, call.metadata['hasleader'], call.timeoutMs]);
    call.end({ code: 5, message: 'nothing: 100 % of ä' });
    return {};
  });
  const call = post(session, { hasleader: 'true', 'grpc-timeout': '1500000u' });
  await assert.rejects(statusOf(call), { code: 5, message: 'nothing: 100 % of ä' });
  assert.deepEqual(seen, [['/a.B/C', 'true', 1500]]);
});

test('[HTTP2-8] what is no call of gRPC goes to the other handler', async () => {
  const session = await serve(() => assert.fail('no call'));
  for (const headers of [{ 'content-type': 'text/plain' }, { ':method': 'PUT' }]) {
    const stream = post(session, headers);
    const status = new Promise((resolve) =>
      stream.once('response', (response) => resolve(response[':status'])),
    );
    assert.equal(await status, 404);
    stream.close();
  }
});

test('[HTTP2-5] work that cancelled calls have left behind is limited', async () => {
  let open = 0;
  let most = 0;
  const finish: (() => void)[] = [];
  const session = await serve(() => ({
    message: () => {
      most = Math.max(most, ++open);
      return new Promise((resolve) => {
        finish.push(() => {
          open--;
          resolve();
        });
      });
    },
  }));
  const body = frameMessage(bytes('x'));
  for (let i = 0; i < 6000; i++) {
    const call = post(session).on('error', () => undefined);
    call.write(body, () => call.close(8));
    if (i % 500 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  const responded = new Promise((resolve) => session.ping(() => resolve(undefined)));
  const timer = setInterval(() => finish.splice(0).forEach((done) => done()), 5);
  await responded;
  clearInterval(timer);
  assert.ok(most < 4000, `${most} at once`);
});
