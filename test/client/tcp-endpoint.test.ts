import assert from 'node:assert/strict';
import { createServer, type Server, type Socket } from 'node:net';
import { test } from 'node:test';
import { connect, HoldfastError, systemClientEnvironment } from '../../src/client/index.ts';
import { ClusterPin } from '../../src/client/link/cluster-pin.ts';
import { tcpEndpoints } from '../../src/client/link/tcp-endpoint.ts';
import type { EndpointEvents, OpenEndpoint } from '../../src/client/link/link.ts';
import {
  type Channel,
  decodeRequest,
  encodeResponse,
  type Request,
  type Response,
  RESPONSE_FRAME,
} from '../../src/protocol/index.ts';
import {
  acceptHello,
  encodeClientWelcome,
  encodeFrame,
  readHello,
  receiveFrames,
  rejectHello,
  UNKNOWN_HELLO,
} from '../../src/wire/index.ts';
import { VirtualTime } from './support/virtual-time.ts';

const options = {
  clusterName: 'mine',
  connectTimeoutMs: 5_000,
  environment: systemClientEnvironment,
  tls: undefined,
};
const open = tcpEndpoints({ ...options, pin: undefined });

interface Listening extends AsyncDisposable {
  readonly address: string;
}

async function listen(serve: (socket: Socket) => void): Promise<Listening> {
  const sockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    serve(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('no port');
  return {
    address: `127.0.0.1:${address.port}`,
    [Symbol.asyncDispose]: () =>
      new Promise((resolve) => {
        for (const socket of sockets) socket.destroy();
        server.close(() => resolve());
      }),
  };
}

/** A node that accepts all clients and handles requests with `respond`. */
function node(
  respond: (request: Request, socket: Socket) => Response | undefined,
  clusterId = '',
  leaderAddress = 'n2:1',
): (socket: Socket) => void {
  return (socket: Socket): void => {
    readHello(socket, {}, (result) => {
      if (result.type !== 'hello') return;
      const names = { nodeId: 'n1', clusterName: 'mine', clusterId, leaderAddress };
      acceptHello(socket, result.hello, encodeClientWelcome(names));
      receiveFrames(socket, result.decoder, {
        frame: ({ head }) => {
          const response = respond(decodeRequest(head), socket);
          if (response !== undefined) {
            socket.write(encodeFrame(RESPONSE_FRAME, encodeResponse(response)));
          }
        },
        closed: () => undefined,
      });
    });
  };
}

interface Opened {
  readonly channel: Channel;
  readonly responses: Response[];
  readonly nodeId: Promise<string>;
  readonly closed: Promise<{ readonly reason: string; readonly code: string | undefined }>;
  readonly responded: (count: number) => Promise<void>;
}

function connectTo(address: string, openIt: OpenEndpoint = open): Opened {
  const responses: Response[] = [];
  let arrived: (() => void) | undefined;
  let events: EndpointEvents | undefined;
  let channel: Channel | undefined;
  const nodeId = new Promise<string>((resolveOpened) => {
    events = {
      opened: resolveOpened,
      response: (response) => {
        responses.push(response);
        arrived?.();
      },
      closed: () => undefined,
    };
  });
  const closed = new Promise<{ reason: string; code: string | undefined }>((resolve) => {
    if (events === undefined) throw new Error('no events');
    channel = openIt(address, { ...events, closed: (reason, code) => resolve({ reason, code }) });
  });
  if (channel === undefined) throw new Error('no channel');
  const responded = async (count: number): Promise<void> => {
    while (responses.length < count) {
      await new Promise<void>((resolve) => {
        arrived = resolve;
      });
    }
  };
  return { channel, responses, nodeId, closed, responded };
}

test('[API-70] a connection begins with a hello; the welcome names node and leader', async () => {
  await using server = await listen(
    node(({ id }) => ({ type: 'ok', id, payload: new Uint8Array() })),
  );
  const { channel, responses, nodeId, responded } = connectTo(server.address);
  assert.equal(await nodeId, 'n1');
  assert.deepEqual(responses, [{ type: 'leader', id: 0, address: 'n2:1' }]);
  channel.send({ type: 'transfer', id: 7, timeoutMs: 1, to: '' });
  await responded(2);
  assert.equal(responses[1]?.id, 7);
  channel.close();
});

test('[API-71] requests of one turn share one write, and settle in any order', async () => {
  let chunks = 0;
  const waiting: number[] = [];
  await using server = await listen((socket) => {
    node(({ id }) => {
      waiting.push(id);
      if (waiting.length < 200) return undefined;
      for (const other of waiting.toReversed()) {
        const response = { type: 'ok', id: other, payload: new Uint8Array(0) } as const;
        socket.write(encodeFrame(RESPONSE_FRAME, encodeResponse(response)));
      }
      return undefined;
    })(socket);
    socket.on('data', () => chunks++);
  });
  const { channel, nodeId, responses, responded } = connectTo(server.address);
  await nodeId;
  chunks = 0;
  for (let id = 1; id <= 200; id++) channel.send({ type: 'status', id });
  await responded(201);
  assert.equal(chunks, 1);
  assert.deepEqual(
    responses.slice(1).map(({ id }) => id),
    Array.from({ length: 200 }, (_, i) => 200 - i),
  );
  channel.close();
});

const silent = (): undefined => undefined;

test('[API-128] a client stays with the first cluster that has a leader', async () => {
  await using unborn = await listen(node(silent));
  await using first = await listen(node(silent, 'first'));
  await using second = await listen(node(silent, 'second'));
  const pinned = tcpEndpoints({ ...options, pin: new ClusterPin('') });
  // A client that has not reached a cluster accepts any.
  const met = [unborn, first, first].map(({ address }) => connectTo(address, pinned));
  for (const { nodeId, channel } of met) {
    assert.equal(await nodeId, 'n1');
    channel.close();
  }
  const other = await connectTo(second.address, pinned).closed;
  assert.equal(other.code, 'wrong-cluster');
  assert.match(other.reason, /'mine' with id second, not first/);
  const early = await connectTo(unborn.address, pinned).closed;
  assert.deepEqual(early, { reason: 'it has not joined a cluster yet', code: undefined });
});

const ADVICE = /upgrade nodes and clients to 0\.8\.0 first, or stop all nodes and upgrade them/;

test('[LEVEL-3] a node of 0.1.0 is named as too old', async () => {
  await using old = await listen((socket) => {
    readHello(socket, {}, () => {
      rejectHello(socket, UNKNOWN_HELLO, { code: 'wrong-version', reason: 'protocol version 4' });
    });
  });
  const { reason, code } = await connectTo(old.address).closed;
  assert.equal(code, 'wrong-version');
  assert.match(reason, ADVICE);
});

test('[LEVEL-3] a node whose status has a release before 0.8.0 is named as too old', async () => {
  const texts = { id: 'n1', address: '', role: 'leader', leader: '', leaderAddress: '', store: '' };
  const names = { storeId: '', clusterName: 'mine', clusterId: '', unhealthy: '' };
  const indexes = { term: 1, commitIndex: 1, appliedIndex: 1, snapshotIndex: 0, lastIndex: 1 };
  const level = { release: '0.7.0', level: 7, newestLevel: 7, waitsFor: '' };
  const status = { ...texts, ...names, ...indexes, revision: 1, members: [], level };
  await using old = await listen(node(({ id }) => ({ type: 'status', id, status })));
  await assert.rejects(connect({ endpoints: [old.address] }), {
    code: 'wrong-version',
    message: /^the node runs Holdfast 0\.7\.0, .*to 0\.8\.0 first, or stop all nodes/,
  });
});

test('[API-72] a rejection, unreadable data and a loss end a channel with a reason', async () => {
  await using rejecting = await listen((socket) => {
    readHello(socket, {}, () => {
      const rejection = { code: 'wrong-cluster', reason: "this is cluster 'other'" };
      rejectHello(socket, UNKNOWN_HELLO, rejection);
    });
  });
  const rejected = await connectTo(rejecting.address).closed;
  assert.deepEqual(rejected, { reason: "this is cluster 'other'", code: 'wrong-cluster' });

  await using http = await listen((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
  const outsider = await connectTo(http.address).closed;
  assert.match(outsider.reason, /not Holdfast's protocol \(an HTTP server\?\)/);

  await using garbage = await listen(
    node((_request, socket) => {
      socket.write(Buffer.alloc(64, 0x5a));
      return undefined;
    }),
  );
  const garbled = connectTo(garbage.address);
  await garbled.nodeId;
  garbled.channel.send({ type: 'status', id: 1 });
  assert.match((await garbled.closed).reason, /checksum/);

  await using leaving = await listen(
    node((_request, socket) => {
      socket.destroy();
      return undefined;
    }),
  );
  const left = connectTo(leaving.address);
  await left.nodeId;
  left.channel.send({ type: 'status', id: 1 });
  assert.equal((await left.closed).code, undefined);
});

test('[API-141] a client survives a node that names an invalid leader address', async () => {
  for (const said of [
    'nonsense',
    'a b:1',
    ':',
    '127.0.0.1:99999',
    'x\n:1',
    '\u0000:1',
    'x'.repeat(9_999),
  ]) {
    await using server = await listen(
      node(
        ({ id }) => ({
          type: 'error',
          id,
          code: 'not-leader',
          message: '',
          outcome: 'not-applied',
          leader: said,
        }),
        '',
        said,
      ),
    );
    const { nodeId, channel } = connectTo(server.address);
    assert.equal(await nodeId, 'n1');
    channel.close();
    const there = await connectTo(said).closed;
    assert.match(there.reason, /^address '.{1,100}' is not host:port$/);
    const error = await connect({ endpoints: [server.address], requestTimeout: '200ms' }).catch(
      (thrown: unknown) => thrown,
    );
    assert.ok(error instanceof HoldfastError, String(error));
  }
});

test('[API-140] a damaged welcome ends the connection', async () => {
  const dice = new VirtualTime(1);
  const names = { nodeId: 'n1', clusterName: 'mine', clusterId: '', leaderAddress: 'n2:1' };
  const welcome = encodeClientWelcome(names);
  await using server = await listen((socket) => {
    readHello(socket, {}, (result) => {
      if (result.type !== 'hello') return;
      const garbled = Uint8Array.from(welcome);
      garbled[Math.floor(dice.random() * garbled.length)] = Math.floor(dice.random() * 256);
      acceptHello(socket, result.hello, garbled);
      socket.end();
    });
  });
  for (let i = 0; i < 200; i++) await connectTo(server.address).closed;
});

test('[API-73] only the request that exceeds the frame limit is rejected', async () => {
  await using server = await listen(
    node(({ id }) => ({ type: 'ok', id, payload: new Uint8Array() })),
  );
  const { channel, nodeId, responses, responded } = connectTo(server.address);
  await nodeId;
  const command = new Uint8Array(33 * 1_048_576);
  channel.send({ type: 'propose', id: 1, timeoutMs: 1, command });
  channel.send({ type: 'status', id: 2 });
  await responded(3);
  const [, tooLarge, other] = responses;
  assert.ok(tooLarge?.type === 'error' && tooLarge.code === 'too-large');
  assert.equal(tooLarge.outcome, 'not-applied');
  assert.equal(other?.id, 2);
  channel.close();
});
