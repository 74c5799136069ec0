/** Two processes that connect as one member with the same store. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import type { PeerIdentity } from '../../src/transport/index.ts';
import { decodeHelloReply, encodeFrame, FrameKind } from '../../src/wire/index.ts';
import { until } from '../support/until.ts';
import { addressesOf, TcpTestNetwork } from './support/networks.ts';
import { identityOf } from './support/recorder.ts';
import { Rogue } from './support/rogue.ts';

let network: TcpTestNetwork;
beforeEach(() => {
  network = new TcpTestNetwork();
});
afterEach(() => network.closeAll());

/** The identity of node c on the same store, for one of its starts. */
function started(startId: string, address = 'c:1'): PeerIdentity {
  const start = { ...identityOf('c').start, startId };
  return identityOf('c', { address, start });
}

function responseTo(rogue: Rogue): string {
  const head = rogue.response();
  if (head === undefined) return 'none yet';
  const reply = decodeHelloReply(head);
  return reply.type === 'accepted' ? 'accepted' : reply.code;
}

test('[NET-48] a restarted process is let in though the one before seems connected', async () => {
  const b = await network.start('b');
  const before = new Rogue(b.address).greet(started('first'));
  await until('the first is in', () => responseTo(before) === 'accepted');
  // The first process has ended, and the kernel still sends its output. Pings get no response.
  const after = new Rogue(b.address).greet(started('second'));
  await until('the second is in', () => {
    if (!before.closed) before.send(encodeFrame(FrameKind.ping, new Uint8Array(0)));
    return responseTo(after) === 'accepted';
  });
  assert.deepEqual(b.recorder.rejections, []);
  await until('the connection of the first is given up', () => before.closed);
});

test('[NET-48] a running process keeps a second one with its store out', async () => {
  const b = await network.start('b');
  const c = await network.start('c', started('first'));
  c.transport.setPeers(addressesOf(b));
  await until('c is in', () => b.recorder.hasSeen('c'));
  const copy = new Rogue(b.address).greet(started('second', 'copy:1'));
  await until('the copy is refused', () => responseTo(copy) === 'data-in-use');
  assert.ok(b.recorder.noticed(/has taken over/) > 0);
  assert.deepEqual(c.recorder.lost, []);
});

test('[NET-48] the first is rejected where all nodes prefer the second', async () => {
  const b = await network.start('b');
  b.recorder.preferred = 'second';
  const c = await network.start('c', started('first'));
  c.transport.setPeers(addressesOf(b));
  await until('c is in', () => b.recorder.hasSeen('c'));
  const other = await network.start('c', started('second'));
  other.transport.setPeers(addressesOf(b));
  await until('the second is in', () => other.recorder.hasSeen('b'));
  await until('the first hears why', () => c.recorder.rejections.length > 0);
  assert.equal(c.recorder.rejections[0]?.code, 'data-in-use');
});
