/** Messages that are lost while their connection stays open. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import type { PeerMessage } from '../../src/transport/index.ts';
import { until } from '../support/until.ts';
import { TcpTestNetwork } from './support/networks.ts';
import type { TcpTestNode } from './support/networks.ts';
import { forward, nodeId, snapshotChunk } from './support/recorder.ts';
import { StuckServer } from './support/stuck-server.ts';

const PAYLOAD = new Uint8Array(256 << 10);

let network: TcpTestNetwork;
let stuck: StuckServer;
let a: TcpTestNode;
/** The events that `a` has received about its peer, in order. */
let reported: string[];

beforeEach(async () => {
  network = new TcpTestNetwork();
  stuck = new StuckServer('x', () => false);
  await stuck.listen();
  reported = [];
  const limits = { maxQueueBytes: 1 << 20, maxSnapshotQueueBytes: 1 << 20, missedPings: 10_000 };
  a = await network.start('a', {}, '127.0.0.1:0', { limits });
  const { recorder } = a;
  recorder.peerSeen = ({ id }) => void reported.push(`seen ${id}`);
  recorder.peerLost = (id) => void reported.push(`lost ${id}`);
  a.transport.setPeers(new Map([[nodeId('x'), stuck.address]]));
  await until('both streams are open', () => a.transport.snapshotReady(nodeId('x')));
  assert.deepEqual(reported, ['seen x']);
});
afterEach(async () => {
  await network.closeAll();
  await stuck.close();
});

async function sendUntilLost(message: PeerMessage): Promise<void> {
  for (let i = 0; !reported.includes('lost x'); i++) {
    assert.ok(i < 2000, 'the queue takes no end of messages');
    a.transport.send(message);
    a.transport.flush();
    await new Promise((resolve) => setImmediate(resolve));
  }
}

test('[NET-21] a peer whose queue overflowed is seen again: it is not gone', async () => {
  await sendUntilLost(forward('a', 'x', PAYLOAD));
  assert.deepEqual(reported, ['seen x', 'lost x', 'seen x']);
});

test('[NET-21] nor is it gone when the queue of its small messages overflows', async () => {
  await sendUntilLost({ ...forward('a', 'x', PAYLOAD), kind: 'leaderQuery' } as PeerMessage);
  assert.deepEqual(reported, ['seen x', 'lost x', 'seen x']);
});

test('[NET-22] a loss of snapshot chunks does not make the peer be gone', async () => {
  await sendUntilLost(snapshotChunk('a', 'x', PAYLOAD));
  assert.deepEqual(reported, ['seen x', 'lost x', 'seen x']);
});

test('[NET-21] a peer that hung up is gone until it is reached again', async () => {
  await stuck.close();
  await until('the loss is told', () => reported.includes('lost x'));
  assert.deepEqual(reported, ['seen x', 'lost x']);
});
