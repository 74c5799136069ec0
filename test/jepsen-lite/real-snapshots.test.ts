/** Real clusters take, send and restore snapshots often enough, and say how often they did. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import type { SeenStatus } from '../../jepsen-lite/real/node-access.ts';
import { SnapshotTrials } from '../../jepsen-lite/real/snapshot-trials.ts';
import { coverageLines } from '../../jepsen-lite/report/coverage.ts';
import { untestedOf } from '../../jepsen-lite/report/untested.ts';
import { RandomSource } from '../../jepsen-lite/simulation/random.ts';
import { sampleRecord } from './support/sample-record.ts';

const TRAILING = 10;
const EVERY = 50;

/** A cluster whose log grows each time a node's status is asked for. */
class GrowingCluster {
  readonly initialMembers: readonly string[];
  readonly events: string[] = [];
  readonly #down = new Map<string, number>();
  #last = 0;

  constructor(initialMembers: readonly string[]) {
    this.initialMembers = initialMembers;
  }

  kill(id: string): Promise<void> {
    const { lastIndex, snapshotIndex } = this.status(id)!;
    this.events.push(`${id} ends ${snapshotIndex > 0 ? 'with' : 'without'} a snapshot`);
    this.#down.set(id, lastIndex);
    return Promise.resolve();
  }

  start(id: string): void {
    const isBehind = this.leader().snapshotIndex - TRAILING > this.#down.get(id)!;
    this.#down.delete(id);
    this.events.push(`${id} starts ${isBehind ? 'and needs a snapshot' : 'with its log'}`);
  }

  leader(): SeenStatus {
    return this.status(this.initialMembers.find((id) => !this.#down.has(id))!)!;
  }

  status(id: string): SeenStatus | undefined {
    if (this.#down.has(id)) return undefined;
    const last = (this.#last += 1);
    const snapshotIndex = last - (last % EVERY);
    const indexes = { lastIndex: last, commitIndex: last, appliedIndex: last, snapshotIndex };
    return indexes as SeenStatus;
  }
}

async function trialsOf(initialMembers: readonly string[]): Promise<readonly string[]> {
  const cluster = new GrowingCluster(initialMembers);
  const dice = new RandomSource(() => 0.99);
  const parts = { supervisor: cluster, observer: cluster, trailingEntries: TRAILING, dice };
  await new SnapshotTrials({ ...parts, pollMs: 0, isOver: () => false }).run();
  return cluster.events;
}

test('[REAL-410] each node starts from its snapshot, and one needs that of another', async () => {
  const events = await trialsOf(['a', 'b', 'c']);
  assert.deepEqual(
    events.map((event) => event.slice(2)),
    [
      'ends with a snapshot',
      'starts with its log',
      'ends with a snapshot',
      'starts with its log',
      'ends with a snapshot',
      'starts and needs a snapshot',
    ],
  );
  assert.equal(new Set(events.map((event) => event[0])).size, 3);
});

test('[REAL-410] of two nodes none is left alone for long', async () => {
  const events = await trialsOf(['a', 'b']);
  assert.ok(!events.some((event) => event.endsWith('needs a snapshot')), events.join());
});

test('[REAL-411] a run says how often faults and snapshots happened, and what was too rare', () => {
  const fault: Fault = {
    type: 'crash',
    atMs: 0,
    forMs: 1,
    node: 'a',
    whilePending: false,
    power: false,
  };
  const injected = { fault, targets: ['a'], fromMs: 0, toMs: 1 };
  const record = {
    ...sampleRecord(),
    harness: 'real',
    possibleFaults: ['wipe', 'crash', 'pause'],
    faults: [injected, injected, { ...injected, targets: [] }, injected],
    sometimes: { snapshotSaved: 7, snapshotInstalled: 2, snapshotRestored: 3 },
  } as const;
  const rare =
    'too rare to mean anything: wiped disks (0), pauses (0), ' +
    'snapshots received from another node (2)';
  assert.deepEqual(coverageLines(record), [
    'faults with an effect: crashes (3)',
    'snapshots: saved (7), received from another node (2), that a node started from (3)',
    rare,
  ]);
  const listed = untestedOf(record).find(({ title }) => title === 'Too rare to mean anything');
  assert.deepEqual(listed?.items, ['snapshots received from another node (2)']);
});
