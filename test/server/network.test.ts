/** Clients over real sockets: batches, back-pressure, and clients that break the rules. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  UNFILTERED,
  decodeEvents,
  encodeQuery,
  encodeRequest,
  REQUEST_FRAME,
  type Request,
} from '../../src/protocol/index.ts';
import { CLIENT_PROTOCOL_VERSION, encodeFrame } from '../../src/wire/index.ts';
import { PacedRequests } from '../../src/connections/paced-requests.ts';
import { until } from '../support/until.ts';
import { NetworkClient, NetworkService } from './support/network.ts';
import { put } from './support/registry.ts';

const GET_BIG = encodeQuery({ type: 'get', key: 'big' });

const GET = { type: 'query', id: 1, timeoutMs: 0, consistency: 'local', query: GET_BIG } as const;

function get(id: number): Request {
  return { ...GET, id };
}

/** Waits until the server has passed its requests to the fake node, and then runs that node. */
async function asked(service: NetworkService, count: number): Promise<void> {
  await until(`${count} requests arrive`, () => service.node.status().pendingCommands >= count);
  service.node.turn();
}

test('[SRV-30] a client is welcomed, and the responses of one turn share one write', async () => {
  await using service = await NetworkService.start();
  service.node.setLeader({ id: 'b', address: 'b:7400' });
  using client = await NetworkClient.connect(service);
  assert.deepEqual(client.welcome, {
    nodeId: 'a',
    clusterName: 'test-cluster',
    clusterId: 'cluster',
    leaderAddress: 'b:7400',
  });
  const socket = service.accepted[0]!;
  let writes = 0;
  const write = socket.write.bind(socket);
  socket.write = (chunk: string | Uint8Array): boolean => {
    writes++;
    return write(chunk);
  };
  const requests = Array.from({ length: 100 }, (_, i): Request => get(i + 1));
  client.send(...requests);
  await asked(service, 100);
  await until('all answers come', () => client.responses.length === 100);
  assert.equal(writes, 1);
  assert.ok(client.responses.every((response) => response.type === 'ok'));
});

function propose(id: number): Request {
  return { type: 'propose', id, timeoutMs: 0, command: put('k', 'v') };
}

test("[SRV-30] a client's last response leaves before others' commands are applied", async () => {
  await using service = await NetworkService.start();
  using first = await NetworkClient.connect(service);
  using second = await NetworkClient.connect(service);
  const writtenAt: number[] = [];
  const socket = service.accepted[0]!;
  const write = socket.write.bind(socket);
  socket.write = (chunk: string | Uint8Array): boolean => {
    writtenAt.push(service.node.appliedIndex);
    return write(chunk);
  };
  first.send(propose(1), propose(2), propose(3));
  await until('its requests arrive', () => service.node.status().pendingCommands === 3);
  second.send(propose(1));
  await asked(service, 4);
  await until('all responses come', () => first.responses.length + second.responses.length === 4);
  assert.deepEqual(writtenAt, [3]);
});

test('[SRV-62] many requests that arrive together are handled in several turns', async () => {
  await using service = await NetworkService.start();
  using client = await NetworkClient.connect(service);
  const count = 10_000;
  client.send(...Array.from({ length: count }, (_, i): Request => get(i + 1)));
  const seen = new Set<number>();
  while (!seen.has(count)) {
    await nextTurn();
    seen.add(service.node.status().pendingCommands);
  }
  const steps = [...seen].map((pending, i, all) => pending - (all[i - 1] ?? 0));
  assert.ok(Math.max(...steps) <= 2048, `requests in each turn: ${steps.join(', ')}`);
  service.node.turn();
  await until('all answers come', () => client.responses.length === count);
  const ids = client.responses.map((response) => response.id);
  assert.deepEqual(
    ids,
    [...Array(count).keys()].map((i) => i + 1),
  );
});

test('[SRV-62] requests that wait are handled though their client has gone', async () => {
  await using service = await NetworkService.start();
  using client = await NetworkClient.connect(service);
  client.send(...Array.from({ length: 3000 }, (_, i): Request => get(i + 1)));
  client.socket.end();
  await asked(service, 3000);
  assert.ok(
    !service.log.some((line) => line.includes('in the middle of a frame')),
    service.log.join('\n'),
  );
});

test('[SRV-62] a client that sends few requests at a time is not counted', async (t) => {
  const counted = t.mock.method(PacedRequests.prototype, 'hasCapacityAfterGroup');
  await using service = await NetworkService.start();
  using client = await NetworkClient.connect(service);
  for (let id = 1; id <= 100; id++) {
    client.send({ type: 'status', id });
    await until('the answer comes', () => client.responses.length === id);
  }
  assert.equal(counted.mock.callCount(), 0);
});

test('[SRV-70] a client is shown that its long request arrives', async () => {
  await using service = await NetworkService.start();
  using client = await NetworkClient.connect(service);
  const signs = (): number => client.responses.filter(({ type }) => type === 'leader').length;
  const before = signs();
  const query = new Uint8Array(1 << 20);
  const bytes = encodeFrame(REQUEST_FRAME, encodeRequest({ ...GET, query }));
  let sent = 0;
  const sendPart = async (): Promise<void> => {
    const arrived = service.accepted[0]!.bytesRead;
    client.socket.write(bytes.subarray(sent, (sent += 200_000)));
    await until('the part arrives', () => service.accepted[0]!.bytesRead >= arrived + 200_000);
  };
  await sendPart();
  await until('it is answered', () => signs() === before + 1);
  await sendPart();
  service.unseenMs = 500;
  await sendPart();
  await until('half a second later there is another sign', () => signs() === before + 2);
});

const GARBAGE: readonly (readonly [name: string, bytes: Uint8Array, reason: RegExp])[] = [
  ['noise in place of a frame', randomBytes(64), /header fails its checksum/],
  ['a request of an older version', frame(Uint8Array.of(5, 7, 1)), /client protocol version 5/],
  ['a request of another version', frame(Uint8Array.of(9, 7, 1)), /client protocol version 9/],
  ['a truncated request', frame(Uint8Array.of(CLIENT_PROTOCOL_VERSION, 4)), /bytes wanted/],
  ['a frame of a kind for peers', encodeFrame(100, Uint8Array.of(1)), /frame of kind 100/],
  ['a damaged frame', damaged(), /fails its checksum/],
  ['a frame over the limit', frame(new Uint8Array(70_000)), /frame of 70016 bytes, the limit/],
];

function frame(head: Uint8Array): Uint8Array {
  return encodeFrame(REQUEST_FRAME, head);
}

function damaged(): Uint8Array {
  const bytes = frame(encodeRequest({ type: 'status', id: 1 }));
  bytes[bytes.length - 1]! ^= 0x40;
  return bytes;
}

for (const [name, bytes, reason] of GARBAGE) {
  test(`[SRV-31] ${name} ends that connection with a logged reason, and no other`, async () => {
    await using service = await NetworkService.start({ service: { maxFrameBytes: 65_536 } });
    using healthy = await NetworkClient.connect(service);
    using bad = await NetworkClient.connect(service);
    bad.socket.write(bytes);
    await until('the bad connection is closed', () => bad.closed);
    await until(`${reason} is logged`, () => service.log.some((line) => reason.test(line)));
    healthy.send({ type: 'status', id: 5 });
    await until('the healthy client is answered', () => healthy.of(5).length === 1);
    assert.equal(service.service.clients, 1);
  });
}

test('[LEVEL-4] a request of a later release gets a response; the connection stays', async () => {
  await using service = await NetworkService.start();
  using client = await NetworkClient.connect(service);
  client.socket.write(frame(Uint8Array.of(CLIENT_PROTOCOL_VERSION, 99, 7)));
  await until('the request is answered', () => client.of(7).length === 1);
  const [response] = client.of(7);
  assert.equal(response?.type === 'error' && response.code, 'wrong-version');
  client.send({ type: 'status', id: 8 });
  await until('the next one too', () => client.of(8).length === 1);
});

test('[SRV-63] a node that applies its log sends network clients to other nodes', async () => {
  await using service = await NetworkService.start();
  service.node.setLeader({ id: 'b', address: 'b:7400' });
  service.node.isBehind = true;
  using client = await NetworkClient.connect(service);
  client.send({ ...get(1), consistency: 'linearizable' } as Request, get(2));
  await asked(service, 1);
  await until('both are answered', () => client.responses.length === 2);
  const [rejected, responded] = client.responses;
  assert.ok(rejected?.type === 'error' && rejected.id === 1);
  assert.equal(
    `${rejected.code} ${rejected.outcome} ${rejected.leader}`,
    'timeout not-applied b:7400',
  );
  assert.match(rejected.message, /is still applying its log; use another node/);
  assert.ok(responded?.type === 'ok', 'the state that this node has is enough for a local read');
});

test('[REPLICA-116] a node that is behind and knows no leader reports the latter', async () => {
  await using service = await NetworkService.start();
  service.node.setLeader(undefined);
  service.node.isBehind = true;
  using client = await NetworkClient.connect(service);
  client.send({ ...get(1), consistency: 'linearizable' } as Request);
  await until('a response', () => client.of(1).length === 1);
  const [rejected] = client.of(1);
  assert.equal(rejected?.type === 'error' && rejected.code, 'no-leader');
});

test('[SRV-32] using a request id twice ends the connection', async () => {
  await using service = await NetworkService.start();
  using client = await NetworkClient.connect(service);
  client.send(get(1), get(1));
  await until('the connection is closed', () => client.closed);
  assert.ok(service.log.some((line) => line.includes('request id 1 is in use already')));
});

test('[SRV-33] a client that does not read is not read from; others continue', async () => {
  const limits = { pauseOutputBytes: 500_000, maxOutputBytes: 2 ** 30 };
  await using service = await NetworkService.start({ service: limits });
  service.node.apply(put('big', new Uint8Array(500_000)));
  using slow = await NetworkClient.connect(service);
  using other = await NetworkClient.connect(service);
  slow.socket.pause();
  // Far more than the two kernels' buffers take.
  const first = Array.from({ length: 100 }, (_, i): Request => get(i + 1));
  slow.send(...first);
  await asked(service, first.length);
  const server = service.accepted[0]!;
  assert.ok(server.isPaused());
  slow.send(get(101));
  other.send({ type: 'status', id: 1 });
  await until('the other client is answered', () => other.of(1).length === 1);
  assert.ok(server.isPaused());
  assert.equal(service.node.status().pendingCommands, 0, 'the last request was not read');
  slow.socket.resume();
  await asked(service, 1);
  await until('everything is answered', () => slow.responses.length === 101);
});

test('[SRV-35] a watch over a socket waits for its client and leaves no gap', async () => {
  const limits = { pauseOutputBytes: 100_000, watchWindowBytes: 2 ** 30 };
  await using service = await NetworkService.start({ service: limits });
  using client = await NetworkClient.connect(service);
  client.send({ type: 'watch', id: 1, start: '', end: undefined, from: 1, filter: UNFILTERED });
  await until('the watch starts', () => client.of(1).length === 1);
  client.socket.pause();
  const server = service.accepted[0]!;
  for (let i = 0; i < 100; i++) {
    service.node.apply(put('big', new Uint8Array(500_000)));
    service.node.turn();
    service.schedule.drain();
    await until('writes leave', () => true);
  }
  // Without falling behind, 100 MB would be waiting in the server.
  assert.ok(server.writableLength < 5_000_000, `${server.writableLength} bytes wait`);
  client.socket.resume();
  const seen = (): number[] =>
    client
      .of(1)
      .flatMap((response) =>
        response.type === 'watchEvents'
          ? decodeEvents(response.payload).map((one): number => one.revision)
          : [],
      );
  await until('everything arrives', () => {
    service.schedule.drain();
    return seen().length === 100;
  });
  assert.deepEqual(
    seen(),
    Array.from({ length: 100 }, (_, i) => i + 1),
  );
});

test('[SRV-36] when a client goes, its watches go with it', async () => {
  await using service = await NetworkService.start();
  using client = await NetworkClient.connect(service);
  client.send({ type: 'watch', id: 1, start: '', end: undefined, from: 1, filter: UNFILTERED });
  await until('the watch starts', () => client.of(1).length === 1);
  client.socket.destroy();
  await until('the server notices', () => service.service.clients === 0);
  service.node.apply(put('a', 'x'));
  service.node.turn();
  assert.deepEqual(service.log, []);
});

test('[SRV-37] a response that fits in no frame is an error, not silence', async () => {
  await using service = await NetworkService.start({ service: { maxFrameBytes: 65_536 } });
  service.node.apply(put('big', new Uint8Array(70_000)));
  using client = await NetworkClient.connect(service);
  client.send(get(1));
  await asked(service, 1);
  await until('the answer comes', () => client.of(1).length === 1);
  const [response] = client.of(1);
  assert.equal(response?.type, 'error');
  assert.equal(response.code, 'too-large');
});

test('[SRV-38] closing completes open requests and then ends the connections', async () => {
  await using service = await NetworkService.start();
  using client = await NetworkClient.connect(service);
  client.send(get(1), {
    type: 'watch',
    id: 2,
    start: '',
    end: undefined,
    from: 1,
    filter: UNFILTERED,
  });
  await until('the watch starts', () => client.of(2).length === 1);
  service.service.close();
  await until('the connection ends', () => client.closed);
  assert.equal(client.of(1)[0]?.type, 'error');
  assert.equal(client.of(2)[1]?.type, 'watchEnded');
});
