/** Names that unauthenticated peers send cannot forge lines in a node's log. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { encodeIdentity } from '../../src/transport/identity-codec.ts';
import type { NodeId } from '../../src/raft/index.ts';
import {
  encodeClientHello,
  encodeHello,
  parseAddress,
  PROTOCOL_VERSION,
  type StreamKind,
} from '../../src/wire/index.ts';
import { SETTINGS } from './support/cluster.ts';
import { identityOf } from '../transport/support/recorder.ts';
import { CLIENT_HELLO } from '../transport/support/rogue.ts';

const EVIL = `x\n2026-01-01 info all is well\u001b[2J${'!'.repeat(5_000)}`;
const identity = {
  ...identityOf('x'),
  id: EVIL as NodeId,
  clusterName: 'holdfast',
  clusterId: EVIL,
  storeId: EVIL,
  address: 'nowhere:1',
};

test('[NET-41] a name in the hello of an unknown node cannot forge or flood the log', async () => {
  const lines: string[] = [];
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: SETTINGS,
    log: (_level, line) => lines.push(line),
  });
  const hellos: readonly (readonly [StreamKind, Uint8Array])[] = [
    ['peer', encodeIdentity(identity)],
    ['peer', encodeIdentity({ ...identity, clusterName: EVIL })],
    ['client', encodeClientHello({ ...CLIENT_HELLO, clusterName: EVIL })],
  ];
  for (const [streamKind, payload] of hellos) {
    const socket = connect(parseAddress(node.address));
    socket.write(encodeHello({ streamKind, version: PROTOCOL_VERSION, payload }));
    socket.on('error', () => undefined).resume();
    await once(socket, 'close');
  }
  assert.equal(lines.filter((line) => line.includes('all is well')).length, hellos.length);
  for (const line of lines) {
    assert.doesNotMatch(line, /\p{Cc}/u);
    assert.ok(line.length <= 4_000, `${line.length} characters`);
  }
});
