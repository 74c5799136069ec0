/** Both ends of a snapshot transfer, with chunks that arrive twice, late or out of order. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { World } from '../../jepsen-lite/simulation/world.ts';
import type { LogStore } from '../../src/log-store/index.ts';
import type { Runtime } from '../../src/node/runtime/runtime.ts';
import { SnapshotReceiver } from '../../src/node/snapshots/snapshot-receiver.ts';
import { SnapshotSender } from '../../src/node/snapshots/snapshot-sender.ts';
import { StateRepair } from '../../src/node/snapshots/state-repair.ts';
import type { Raft, SnapshotChunkRequest, SnapshotMeta } from '../../src/raft/index.ts';
import type { SnapshotReadRequest } from '../../src/raft/index.ts';
import type { Transport } from '../../src/transport/index.ts';
import { bytes } from './support/machine.ts';
import { runtimeOf } from './support/runtime.ts';

/** Every snapshot has these bytes, and a chunk has one of them. */
const CONTENT = 'abc';

/** The events of one end, and a clock that only the test moves. */
class Scene {
  readonly events: string[] = [];
  nowMs = 0;
  readonly runtime: Runtime;

  constructor() {
    const runtime = runtimeOf(new World());
    runtime.environment.now = () => this.nowMs;
    this.runtime = { ...runtime, settings: { ...runtime.settings, snapshotChunkBytes: 1 } };
  }

  /** Lets `timeouts` election timeouts pass, and returns the events that the action causes. */
  async after(timeouts: number, action: () => void): Promise<string[]> {
    this.nowMs += timeouts * this.runtime.settings.electionTimeoutMs;
    action();
    await setImmediate();
    return this.events.splice(0);
  }
}

const metaOf = (index: number): SnapshotMeta => ({ index, term: 1 }) as SnapshotMeta;

function receiving() {
  const scene = new Scene();
  const { events } = scene;
  const disk = { sync: (): void => {} };
  const store = {
    async saveSnapshot({ index }: SnapshotMeta, chunks: AsyncIterable<Uint8Array>) {
      let text = '';
      try {
        for await (const chunk of chunks) text += Buffer.from(chunk).toString();
      } catch (error) {
        events.push(`${index} abandoned`);
        throw error;
      }
      await new Promise<void>((resolve) => (disk.sync = resolve));
      events.push(`${index} saved ${text}`);
    },
  } as LogStore;
  const raft = {
    status: () => ({ snapshotIndex: 0, appliedIndex: 0 }),
    snapshotChunkStaged({ snapshot }, { nextOffset, complete }) {
      events.push(`${snapshot.index} ${complete ? 'complete' : `wants ${nextOffset}`}`);
    },
  } as Raft;
  const timers: (() => void)[] = [];
  scene.runtime.environment.setTimer = (_, fire) => (timers.push(fire), () => {});
  const receiver = new SnapshotReceiver(scene.runtime, raft, store);
  const chunk = (index: number, offset: number, timeouts = 1): Promise<string[]> => {
    const part = { offset, data: bytes(CONTENT[offset]!), last: offset === CONTENT.length - 1 };
    const request = { snapshot: metaOf(index), ...part } as SnapshotChunkRequest;
    return scene.after(timeouts, () => receiver.received(request));
  };
  return {
    chunk,
    timers: () => scene.after(0, () => timers.forEach((fire) => fire())),
    sync: () => scene.after(0, disk.sync),
    stop: () => scene.after(0, () => receiver.stop()),
  };
}

test('[NODE-28] a chunk that is repeated or early is not stored, in any phase', async () => {
  const { chunk, sync } = receiving();
  assert.deepEqual(await chunk(5, 1), ['5 wants 0']);
  assert.deepEqual(await chunk(5, 0), ['5 wants 1']);
  assert.deepEqual(await chunk(5, 0, 0), []);
  assert.deepEqual(await chunk(5, 0), ['5 wants 1']);
  assert.deepEqual(await chunk(5, 2), ['5 wants 1']);
  assert.deepEqual(await chunk(5, 1), ['5 wants 2']);
  assert.deepEqual(await chunk(5, 2), []);
  assert.deepEqual(await chunk(5, 2), []);
  assert.deepEqual(await chunk(5, 1), ['5 wants 2']);
  assert.deepEqual(await sync(), ['5 saved abc', '5 complete']);
  assert.deepEqual(await chunk(5, 2), ['5 wants 0']);
});

test('[NODE-28] a last chunk that is early gets its response after a pause', async () => {
  const { chunk, timers } = receiving();
  await chunk(5, 0);
  assert.deepEqual(await chunk(5, 2, 0), []);
  assert.deepEqual(await timers(), ['5 wants 1']);
});

test('[NODE-26] another snapshot ends a transfer, unless its last chunk has arrived', async () => {
  const { chunk, sync, stop } = receiving();
  await chunk(5, 0);
  assert.deepEqual((await chunk(9, 0)).toSorted(), ['5 abandoned', '9 wants 1']);
  await chunk(9, 1);
  await chunk(9, 2);
  assert.deepEqual(await chunk(5, 0), ['5 wants 0']);
  assert.deepEqual(await chunk(5, 2), ['5 wants 0']);
  assert.deepEqual(await sync(), ['9 saved abc', '9 complete']);
  await chunk(12, 0);
  assert.deepEqual(await stop(), ['12 abandoned']);
});

function sending() {
  const scene = new Scene();
  const { events } = scene;
  const state = { isReady: true, term: 1, role: 'leader' };
  const reader = {
    meta: metaOf(5),
    size: CONTENT.length,
    read: (offset: number) => Promise.resolve(bytes(CONTENT[offset]!)),
    close: () => Promise.resolve(void events.push('closed')),
  };
  const store = { openSnapshot: () => Promise.resolve(reader) } as unknown as LogStore;
  const raft = Object.assign(state, {
    snapshotChunkSent: ({ offset }: SnapshotReadRequest, outcome: string) => {
      if (outcome === 'failed') events.push(`${offset} failed`);
    },
  }) as unknown as Raft;
  const transport = {
    snapshotReady: () => state.isReady,
    send: ({ offset, last }: SnapshotChunkRequest) =>
      events.push(`${offset}${last ? ' last' : ''}`),
  } as unknown as Transport;
  const sender = new SnapshotSender(scene.runtime, raft, store, transport);
  const want = (offset: number, index = 5): void =>
    sender.wanted({ to: 'b', term: 1, snapshot: metaOf(index), offset } as SnapshotReadRequest);
  return {
    scene,
    sender,
    state,
    want: (...offsets: number[]) => scene.after(0, () => offsets.forEach((one) => want(one))),
    wantOther: () => scene.after(0, () => want(0, 4)),
    tick: (timeouts: number) => scene.after(timeouts, () => sender.tick()),
  };
}

test('[NODE-23] a chunk waits for space in its stream; an idle transfer is closed', async () => {
  const { state, want, tick } = sending();
  assert.deepEqual(await want(0), ['0']);
  state.isReady = false;
  assert.deepEqual([await want(1), await tick(30), await want(2)], [[], [], []]);
  state.isReady = true;
  assert.deepEqual([await tick(1), await tick(1), await tick(30)], [['2 last'], [], ['closed']]);
});

test('[NODE-23] only the newest request of the present term gets its chunk', async () => {
  const { state, want, wantOther, tick } = sending();
  assert.deepEqual(await want(0, 1), ['1']);
  assert.deepEqual(await wantOther(), ['closed', 'closed', '0 failed']);
  for (const change of [{ term: 2 }, { role: 'follower' }]) {
    const reading = want(0);
    Object.assign(state, change);
    assert.deepEqual([await reading, await want(0)], [[], []]);
    Object.assign(state, { term: 1, role: 'leader' });
    assert.deepEqual(await tick(0), []);
  }
});

test('[NODE-980] a diverged follower that asks again does not restart its stream', async () => {
  const { scene, sender, state } = sending();
  const parts = {
    raft: { ...state, snapshot: metaOf(5), snapshotIndex: 5 },
    saver: { canRefresh: true },
    applier: { index: 5 },
    snapshotSender: sender,
    sender: { send: () => {} },
  };
  const repair = new StateRepair(scene.runtime, {} as never, parts as never);
  const ask = (): void => repair.relief({ from: 'b', index: 4, isOffer: false } as never);
  const response = { type: 'snapshotChunkResponse', from: 'b', snapshotIndex: 5, nextOffset: 1 };
  assert.deepEqual(await scene.after(0, ask), ['0']);
  assert.deepEqual(await scene.after(0, () => repair.received(response as never)), ['1']);
  assert.deepEqual(await scene.after(1, ask), ['1']);
});
