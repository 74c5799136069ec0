/** Snapshot transfers over long, slow and faulty links, on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SnapshotChunkRequest } from '../../src/raft/index.ts';
import { Cluster } from './support/cluster.ts';

/** Sizes and rates are a thousandth of the real ones, so the defaults' proportions hold. */
const MB = 1_000;
const CHUNK = 262;
const WINDOW = 32 * CHUNK;
const SETTINGS = {
  snapshotEveryEntries: 20,
  trailingEntries: 5,
  snapshotChunkBytes: CHUNK,
  maxInflightBytes: WINDOW,
};

interface Uplink {
  readonly tripMs: number;
  readonly megabytesPerSecond: number;
  /** Whether the leader's other messages wait behind the chunks. */
  readonly isShared?: boolean;
  /** Returns the extra delay of each copy of the nth chunk that arrives. */
  readonly copies?: (nth: number) => number[];
}

/** Starts a follower that needs a snapshot of this size. */
async function transferOf(megabytes: number, uplink: Uplink) {
  const cluster = new Cluster(['a', 'b', 'c'], { settings: SETTINGS });
  const { world } = cluster;
  const leader = await cluster.startAll();
  const { id } = cluster.follower();
  await cluster.crash(id);
  await cluster.write(leader, `fill:${megabytes * MB}`);
  for (let i = 0; i < 25; i++) await cluster.write(leader, 'w');
  await world.run(2_000);
  const chunks: SnapshotChunkRequest[] = [];
  const send = leader.transport.send.bind(leader.transport);
  let [freeAt, longestQueueMs] = [0, 0];
  leader.transport.send = (message) => {
    const isChunk = message.type === 'snapshotChunkRequest';
    freeAt = Math.max(freeAt, world.now);
    if (isChunk) freeAt += message.data.length / uplink.megabytesPerSecond;
    if (isChunk) chunks.push(message);
    longestQueueMs = Math.max(longestQueueMs, freeAt - world.now);
    const dueAt = (isChunk || uplink.isShared ? freeAt : world.now) + uplink.tripMs;
    const delays = (isChunk && uplink.copies?.(chunks.length)) || [0];
    for (const delayMs of delays) world.at(dueAt + delayMs, () => send(message));
  };
  const [begunAt, { term }] = [world.now, leader.node.status()];
  const follower = cluster.start(id);
  const sentBytes = (): number => chunks.reduce((sum, { data }) => sum + data.length, 0);
  const finish = async () => {
    await world.until('it is restored', () => cluster.at(id).machine.restores > 0, 600_000);
    assert.equal(cluster.at(id).machine.filler, leader.machine.filler);
    assert.deepEqual([leader.node.status().role, leader.node.status().term], ['leader', term]);
    assert.ok(chunks.every(({ data }) => data.length <= CHUNK));
    const seconds = (world.now - begunAt) / 1_000;
    return { seconds, longestQueueMs, extraBytes: sentBytes() - megabytes * MB };
  };
  return { cluster, leader, follower, chunks, sentBytes, finish };
}

const FAR: Uplink = { tripMs: 150, megabytesPerSecond: Infinity };

test('[NODE-980] 200 MB take seconds at a round trip of 150 ms', async () => {
  const { seconds, extraBytes } = await (await transferOf(200, FAR)).finish();
  assert.ok(seconds < 7 && extraBytes < CHUNK, `${seconds} s, ${extraBytes} extra bytes`);
});

for (const [tripMs, megabytesPerSecond] of [
  [150, 5],
  [1, 5],
  [1, 1],
] as const) {
  test(`[NODE-981] a shared uplink of ${megabytesPerSecond} MB/s at ${tripMs} ms`, async () => {
    const { finish } = await transferOf(50, { tripMs, megabytesPerSecond, isShared: true });
    const { seconds, longestQueueMs } = await finish();
    assert.ok(longestQueueMs < 300, `heartbeats waited ${longestQueueMs} ms`);
    assert.ok(seconds < 2 + 55 / megabytesPerSecond, `${seconds} s`);
  });
}

for (const megabytesPerSecond of [0.4, 0.1, 0.02]) {
  test(`[NODE-982] no chunk is sent twice at ${megabytesPerSecond} MB/s`, async () => {
    const { finish } = await transferOf(3, { ...FAR, megabytesPerSecond });
    const { extraBytes } = await finish();
    assert.ok(extraBytes < CHUNK, `${extraBytes} extra bytes`);
  });
}

for (const [fault, delays] of Object.entries({ lost: [], repeated: [0, 300], overtaken: [200] })) {
  test(`[NODE-982] a chunk that is ${fault} costs at most a window`, async () => {
    const { finish, chunks } = await transferOf(100, {
      ...FAR,
      copies: (nth) => (nth % 100 === 1 ? delays : [0]),
    });
    const { seconds, extraBytes } = await finish();
    const faults = Math.ceil(chunks.length / 100);
    assert.ok(extraBytes <= faults * WINDOW && seconds < 15, `${extraBytes} bytes, ${seconds} s`);
  });
}

test('[NODE-982] a transfer resumes after a lost connection, and after a restart', async () => {
  const { cluster, follower, chunks, finish } = await transferOf(100, FAR);
  await cluster.world.until('the window is open', () => chunks.length > 150);
  cluster.isolate(follower.id);
  await cluster.world.run(1_000);
  const reached = Math.max(...chunks.splice(0).map(({ offset }) => offset));
  cluster.heal();
  await cluster.world.until('it goes on', () => chunks.length > 100);
  assert.ok(chunks.every(({ offset }) => offset >= reached - WINDOW));
  await cluster.crash(follower.id);
  cluster.start(follower.id);
  await finish();
});

test('[NODE-980] a follower whose disk stalls gets at most one window ahead of it', async () => {
  const { cluster, follower, chunks, finish } = await transferOf(100, FAR);
  const { inner } = cluster.disk(follower.id);
  const save = inner.saveSnapshot.bind(inner);
  let resume: (() => void) | undefined;
  async function* stalling(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for await (const chunk of source) {
      if ((bytes += chunk.length) === 201 * CHUNK)
        await new Promise<void>((resolve) => (resume = resolve));
      yield chunk;
    }
  }
  inner.saveSnapshot = (meta, source) => save(meta, stalling(source));
  await cluster.world.run(60_000);
  const end = Math.max(...chunks.map(({ offset, data }) => offset + data.length));
  assert.equal(end, 200 * CHUNK + WINDOW);
  resume!();
  assert.ok((await finish()).extraBytes < CHUNK);
});
