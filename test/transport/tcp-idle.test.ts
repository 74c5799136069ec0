/** What the connections of an idle node cost, on a clock that the test advances. */
import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectionOf } from '../../src/connections/index.ts';
import type { TransportEnvironment } from '../../src/transport/index.ts';
import { FRAME_HEADER_BYTES } from '../../src/wire/index.ts';
import { until } from '../support/until.ts';
import { introduce, TcpTestNetwork } from './support/networks.ts';
import { identityOf, nodeId, snapshotChunk, systemEnvironment } from './support/recorder.ts';
import { Rogue } from './support/rogue.ts';

const STEP_MS = 500;

/** Two connected nodes, with the sockets that they have dialed and accepted. */
class Pair {
  readonly network = new TcpTestNetwork({ limits: { handshakeTimeoutMs: 2_000 } });
  readonly dialed: Socket[] = [];
  readonly accepted: Socket[] = [];
  readonly #timers = new Set<{ readonly dueAt: number; readonly callback: () => void }>();
  #now = 0;
  fired = 0;
  readonly #environment: TransportEnvironment = {
    ...systemEnvironment,
    now: () => this.#now,
    setTimer: (delayMs, callback) => {
      const timer = { dueAt: this.#now + delayMs, callback };
      this.#timers.add(timer);
      return () => void this.#timers.delete(timer);
    },
  };

  async start() {
    const onDial = (message: unknown) => this.dialed.push((message as { socket: Socket }).socket);
    const onAccept = (message: unknown) =>
      this.accepted.push((message as { socket: Socket }).socket);
    subscribe('net.client.socket', onDial);
    subscribe('net.server.socket', onAccept);
    const options = { environment: this.#environment };
    const a = await this.network.start('a', {}, '127.0.0.1:0', options);
    const b = await this.network.start('b', {}, '127.0.0.1:0', options);
    introduce(a, b);
    await until('all streams are open', () => {
      return a.transport.snapshotReady(nodeId('b')) && b.transport.snapshotReady(nodeId('a'));
    });
    unsubscribe('net.client.socket', onDial);
    unsubscribe('net.server.socket', onAccept);
    return a;
  }

  bytes(what: 'bytesRead' | 'bytesWritten'): number {
    return [...this.dialed, ...this.accepted].reduce((sum, socket) => sum + socket[what], 0);
  }

  /** Advances the clock. After each step it waits until all that was sent has been read. */
  async run(ms: number, isDelivered = true): Promise<void> {
    for (const end = this.#now + ms; this.#now < end;) {
      this.#now += STEP_MS;
      for (const timer of [...this.#timers].filter(({ dueAt }) => dueAt <= this.#now)) {
        if (!this.#timers.delete(timer)) continue;
        this.fired += 1;
        timer.callback();
      }
      await sleep(0);
      if (!isDelivered) continue;
      await until('all is read', () => this.bytes('bytesRead') === this.bytes('bytesWritten'));
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.network.closeAll(), this.run(1_000, false)]);
  }
}

test('[NET-25] idle streams keep to their budget of keepalives and timers', async (t) => {
  const pair = new Pair();
  t.after(() => pair.close());
  const a = await pair.start();
  await pair.run(5_000);
  const [bytes, fired] = [pair.bytes('bytesWritten'), pair.fired];
  const checks = pair.accepted.map((socket) => t.mock.method(connectionOf(socket), 'check'));
  await pair.run(10_000);
  const keepalives = (pair.bytes('bytesWritten') - bytes) / FRAME_HEADER_BYTES;
  // For one node with one peer, in ten seconds.
  assert.deepEqual([keepalives / 2, (pair.fired - fired) / 2], [28, 70]);
  assert.deepEqual([a.recorder.lost, a.recorder.notices], [[], []]);
  await sleep(600);
  const calls = checks.map(({ mock }) => mock.callCount());
  assert.ok(Math.max(...calls) <= 1, "the tracker's timer ends once only peers are connected");
});

test('[NET-25] a bulk stream that is used is given up as soon as a message stream', async (t) => {
  const pair = new Pair();
  t.after(() => pair.close());
  const a = await pair.start();
  await pair.run(1_000);
  for (const socket of pair.accepted.slice(2)) socket.pause();
  a.transport.send(snapshotChunk('a', 'b', new Uint8Array(1)));
  await pair.run(3_500, false);
  assert.equal(a.recorder.noticed(/bulk data.*no response/), 1);
});

for (const [kind, from, limitMs] of [
  ['message', 0, 3_000],
  ['bulk', 2, 4_000],
] as const) {
  test(`[NET-25] an idle ${kind} stream waits ${limitMs} ms for a pong`, async (t) => {
    const pair = new Pair();
    t.after(() => pair.close());
    await pair.start();
    await pair.run(5_000);
    for (const socket of pair.accepted.slice(from)) socket.pause();
    const socket = pair.dialed[from]!;
    const sent = socket.bytesWritten;
    let waitedMs = 0;
    for (let ms = 0; ms < 7_000 && !socket.destroyed; ms += STEP_MS) {
      if (socket.bytesWritten > sent) waitedMs += STEP_MS;
      await pair.run(STEP_MS, false);
    }
    assert.deepEqual([socket.destroyed, waitedMs], [true, limitMs]);
  });
}

test('[NET-25] an accepted stream may be silent for over 6 s, as in 0.4.0', async (t) => {
  const pair = new Pair();
  t.after(() => pair.close());
  const a = await pair.start();
  const silent = new Rogue(a.address).greet(identityOf('x'));
  await until('it is accepted', () => a.recorder.hasSeen('x'));
  await pair.run(6_500);
  assert.deepEqual(a.recorder.lost, []);
  await pair.run(STEP_MS);
  await until('it is closed', () => silent.closed);
});
