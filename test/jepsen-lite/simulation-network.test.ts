/** What a connection in the simulated network notices about its other end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProcess } from '../../jepsen-lite/simulation/process-clock.ts';
import { MessageLog } from '../../jepsen-lite/simulation/message-log.ts';
import { SimulatedNetwork } from '../../jepsen-lite/simulation/network.ts';
import { SimulatedTransport } from '../../jepsen-lite/simulation/transport.ts';
import { World } from '../../jepsen-lite/simulation/world.ts';
import type { NodeId } from '../../src/raft/index.ts';
import type { PeerIdentity } from '../../src/transport/index.ts';
import { identityOf } from '../transport/support/recorder.ts';

const NOTICE_MS = 500;
const RETRY_MS = 10;
const A = 'a' as NodeId;
const B = 'b' as NodeId;
const ADDRESSES = new Map([A, B].map((id) => [id, `${id}:1`]));

interface NetworkNode {
  readonly transport: SimulatedTransport;
  /** Its events: `a` and the store when it sees a peer, `lost` and the time when it loses one. */
  readonly reported: string[];
}

/** Two nodes on one network, each of which knows the other's address. */
class Pair {
  readonly world = new World();
  readonly network: SimulatedNetwork;

  constructor() {
    const messages = new MessageLog();
    this.network = new SimulatedNetwork(this.world, {
      randomOf: () => () => 0.5,
      minLatencyMs: 1,
      maxLatencyMs: 1,
      retryMs: RETRY_MS,
      noticeMs: NOTICE_MS,
      observer: {
        sent: (message) => messages.sent(message, 0),
        delivered: () => undefined,
        lost: () => undefined,
        repeated: () => undefined,
        rejected: () => undefined,
        acceptedDamage: () => undefined,
      },
    });
  }

  start(id: NodeId, storeId: string): NetworkNode {
    const address = ADDRESSES.get(id)!;
    const own: PeerIdentity = identityOf(id, { storeId, address });
    const reported: string[] = [];
    const life = new SimulatedProcess(this.world, id);
    const transport = new SimulatedTransport(this.network, life, id, address);
    transport.setPeers(ADDRESSES);
    void transport.start({
      identity: () => own,
      admit: () => undefined,
      peerSeen: (peer) => void reported.push(peer.storeId),
      message: () => undefined,
      peerLost: () => void reported.push(`lost at ${this.world.now}`),
      staysConnected: () => true,
      refuseStore: () => undefined,
      refused: () => undefined,
      notice: () => undefined,
    });
    return { transport, reported };
  }
}

test('[JEPSEN-23] a silent end is noticed on an idle connection, in time and once', async () => {
  const pair = new Pair();
  const a = pair.start(A, 'one');
  const b = pair.start(B, 'two');
  await pair.world.runUntil(100);
  assert.deepEqual(a.reported, ['two', 'two'], 'as the one dialing, and as the one dialed');
  a.reported.length = 0;
  b.transport.end(true);
  await pair.world.runUntil(100 + NOTICE_MS - 1);
  assert.deepEqual(a.reported, [], 'nothing shows it yet');
  await pair.world.runUntil(5_000);
  assert.deepEqual(a.reported, [`lost at ${100 + NOTICE_MS}`]);
  pair.start(B, 'three');
  await pair.world.run(10 * RETRY_MS);
  assert.deepEqual(a.reported.slice(1), ['three', 'three']);
});

test('[JEPSEN-23] a restarted node is not confused with its earlier process', async () => {
  const pair = new Pair();
  const a = pair.start(A, 'one');
  const b = pair.start(B, 'two');
  await pair.world.runUntil(100);
  a.reported.length = 0;
  b.transport.end(true);
  pair.start(B, 'three');
  await pair.world.runUntil(100 + NOTICE_MS - 1);
  assert.deepEqual(a.reported, ['three'], 'its own connection still leads to the one that went');
  await pair.world.runUntil(5_000);
  assert.deepEqual(a.reported, ['three', `lost at ${100 + NOTICE_MS}`, 'three']);
});

test('[JEPSEN-23] an idle connection to a running node is kept, even through a cut', async () => {
  const pair = new Pair();
  const a = pair.start(A, 'one');
  const b = pair.start(B, 'two');
  await pair.world.runUntil(100);
  pair.network.cut(A, B);
  pair.network.cut(B, A);
  await pair.world.runUntil(10 * NOTICE_MS);
  assert.deepEqual(
    [a.reported, b.reported],
    [
      ['two', 'two'],
      ['one', 'one'],
    ],
  );
});

test('[JEPSEN-23] the end of a process is noticed at once if its machine runs on', async () => {
  const pair = new Pair();
  const a = pair.start(A, 'one');
  const b = pair.start(B, 'two');
  await pair.world.runUntil(100);
  b.transport.end(false);
  await pair.world.runUntil(5_000);
  assert.deepEqual(a.reported, ['two', 'two', 'lost at 100']);
});
