/**
 * The cases with real files and sockets. Each has one operation in flight, and no timer fires, so
 * the speed of the machine changes no count.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DiskThread } from '../../src/log-store/disk-thread.ts';
import { FileLogStore } from '../../src/log-store/index.ts';
import type { Entry, LogIndex, Term } from '../../src/raft/index.ts';
import type { PeerMessage } from '../../src/transport/index.ts';
import { introduce, TcpTestNetwork, type TcpTestNode } from '../transport/support/networks.ts';
import { append, nodeId, systemEnvironment } from '../transport/support/recorder.ts';
import { until } from '../support/until.ts';
import { countFiles, observe } from './counted-files.ts';
import { totals } from './totals.ts';

/** Records what one of `count` operations costs, which `work` carries out. */
export type Measure = (name: string, count: number, work: () => Promise<unknown>) => Promise<void>;

const DATA = new Uint8Array(256);
const ROUNDS = 50;
/** A batch fits into one TCP segment on loopback, so it arrives in one read. */
const BATCHES = { alone: 1, 'in a batch': 20 };

async function measureBatches(
  measure: Measure,
  name: string,
  run: (size: number) => Promise<unknown>,
): Promise<void> {
  for (const [load, size] of Object.entries(BATCHES)) {
    await run(size);
    await measure(`${name}, ${load}`, ROUNDS * size, async () => {
      for (let i = 0; i < ROUNDS; i++) await run(size);
    });
  }
}

function entryAt(index: number): Entry {
  const position = { index: index as LogIndex, term: 1 as Term, time: 0 };
  return { ...position, type: 'command', data: DATA, recorded: undefined };
}

export async function measureFileStore(measure: Measure): Promise<void> {
  // Only writes in the thread pool pass the counted functions of `fs`.
  Object.defineProperty(DiskThread.prototype, 'isReady', { get: () => false });
  await countFiles();
  const path = mkdtempSync(join(tmpdir(), 'holdfast-budgets-'));
  const store = new FileLogStore({ path });
  try {
    await store.open({ newStoreId: 'counted' });
    let last = 0;
    await measureBatches(measure, 'entry in the file store', (length) =>
      store.write({ entries: Array.from({ length }, () => entryAt(++last)) }),
    );
  } finally {
    await store.close();
    rmSync(path, { recursive: true });
  }
}

/** Sends a message `count` times with one flush, and resolves when all have arrived. */
async function deliver(
  from: TcpTestNode,
  to: TcpTestNode,
  message: PeerMessage,
  count: number,
): Promise<void> {
  for (let i = 0; i < count; i++) from.transport.send(message);
  from.transport.flush();
  await until('all messages arrive', () => to.recorder.received.length === count, { everyMs: 0 });
  to.recorder.received.length = 0;
}

export async function measureTcp(measure: Measure): Promise<void> {
  const sockets = new Set<Socket>();
  observe(Socket.prototype, ['_write', '_writev'], (socket) => {
    sockets.add(socket as unknown as Socket);
    totals.writes += 1;
  });
  const written = (): number => [...sockets].reduce((sum, one) => sum + one.bytesWritten, 0);
  const network = new TcpTestNetwork({ environment: { ...systemEnvironment, now: () => 0 } });
  const [a, b] = [await network.start('a'), await network.start('b')];
  introduce(a, b);
  await until(
    'both are connected',
    () => a.transport.snapshotReady(nodeId('b')) && b.transport.snapshotReady(nodeId('a')),
    { everyMs: 0 },
  );
  const [there, back] = [append('a', 'b', DATA), append('b', 'a', DATA)];
  const exchange = async (size: number): Promise<void> => {
    const before = written();
    await deliver(a, b, there, size);
    await deliver(b, a, back, size);
    totals.bytes += written() - before;
  };
  // The first bytes on a stream get a pong.
  await exchange(1);
  await measureBatches(measure, 'round trip over TCP', exchange);
  await network.closeAll();
}
