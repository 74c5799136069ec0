import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeEntry } from '../../src/raft/index.ts';
import type { AppendRequest, LogIndex, NodeId, Term } from '../../src/raft/index.ts';
import type { PeerMessage } from '../../src/transport/index.ts';
import { beginSender } from './support/sender.ts';

const A = 'a' as NodeId;
const B = 'b' as NodeId;
const C = 'c' as NodeId;
const TERM = 1 as Term;

function append(to: NodeId, commit: number, entries: AppendRequest['entries'] = []): AppendRequest {
  const positions = { prevIndex: 1 as LogIndex, prevTerm: TERM, commit: commit as LogIndex };
  return { type: 'appendRequest', from: A, to, term: TERM, round: 1, ...positions, entries };
}

const begin = (): ReturnType<typeof beginSender> =>
  beginSender((message) => {
    const commit = 'commit' in message ? ` ${message.commit}` : '';
    return `${message.type}${commit} to ${message.to}`;
  });

const ENTRY = makeEntry(2 as LogIndex, TERM, 0, 'noop', new Uint8Array(0));

function beat(to: NodeId, round: number, mayWait = true): PeerMessage {
  const position = { round, commit: round as LogIndex };
  return { type: 'heartbeatRequest', from: A, to, term: TERM, ...position, mayWait };
}

test('[NODE-89] of the heartbeats that may wait, the last is sent a moment later', async () => {
  const { world, sender, left } = begin();
  for (const round of [1, 2, 3]) sender.send(beat(B, round));
  sender.send(beat(C, 4, false));
  assert.deepEqual(left, ['heartbeatRequest 4 to c']);
  await world.run(10);
  assert.deepEqual(left.slice(1), ['heartbeatRequest 3 to b', 'flush']);
});

test('[NODE-89] only a later heartbeat replaces one that waits', async () => {
  const { world, sender, left } = begin();
  sender.send(beat(C, 2));
  sender.send(append(C, 5));
  sender.send(beat(C, 3, false));
  assert.deepEqual(left.splice(0), ['appendRequest 5 to c', 'heartbeatRequest 3 to c']);
  sender.send(beat(B, 4));
  sender.send(append(B, 6, [ENTRY]));
  const result = { term: TERM, context: 1, index: 5 as LogIndex };
  sender.send({ type: 'readIndexResponse', from: A, to: B, ...result });
  await world.run(10);
  assert.deepEqual(left, [
    'appendRequest 6 to b',
    'readIndexResponse to b',
    'heartbeatRequest 4 to b',
    'flush',
  ]);
});

test('[NODE-89] a node that has stopped sends nothing more', async () => {
  const { world, sender, left } = begin();
  sender.send(beat(B, 1));
  sender.stop();
  await world.run(10);
  assert.deepEqual(left, []);
});

const commitOf = (to: NodeId, commit: number): PeerMessage => ({
  ...append(to, commit),
  mayWait: true,
});

test('[NODE-641] a commit that waits is announced soon, or by the next append', async () => {
  const { world, sender, left } = begin();
  sender.send(commitOf(B, 2));
  sender.send(commitOf(C, 2));
  sender.send(beat(C, 1, false));
  sender.send(append(B, 2, [ENTRY]));
  assert.deepEqual(left.splice(0), ['heartbeatRequest 1 to c', 'appendRequest 2 to b']);
  await world.run(4);
  assert.deepEqual(left, ['appendRequest 2 to c', 'flush']);
});

test('[NODE-641] a commit waits its full time, also right after a superseded one', async () => {
  const { world, sender, left } = begin();
  sender.send(commitOf(B, 2));
  await world.run(1);
  sender.send(append(B, 2, [ENTRY]));
  await world.run(1);
  sender.send(commitOf(B, 3));
  await world.run(2);
  sender.send(commitOf(B, 4));
  await world.run(0.9);
  assert.deepEqual(left.splice(0), ['appendRequest 2 to b']);
  await world.run(0.2);
  assert.deepEqual(left, ['appendRequest 4 to b', 'flush']);
});

test('[NODE-641] a commit that waits is announced before a read index', async () => {
  const { world, sender, left } = begin();
  sender.send(commitOf(B, 5));
  const response = { term: TERM, context: 1, index: 5 as LogIndex };
  sender.send({ type: 'readIndexResponse', from: A, to: B, ...response });
  await world.run(10);
  assert.deepEqual(left, ['appendRequest 5 to b', 'readIndexResponse to b']);
});
