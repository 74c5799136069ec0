/** A stall within one loop iteration, whose time no tick has counted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallTiming, defaultSettings } from '../../src/node/index.ts';
import { Instruments } from '../../src/node/runtime/instruments.ts';
import { Reads } from '../../src/node/calls/reads.ts';
import type { Runtime } from '../../src/node/runtime/runtime.ts';
import { failure } from '../../src/node/runtime/waiter.ts';
import type { LogIndex, NodeId } from '../../src/raft/index.ts';
import { SimulatedProcess } from '../../jepsen-lite/simulation/process-clock.ts';
import { World } from '../../jepsen-lite/simulation/world.ts';

interface Served {
  readonly runtime: Runtime;
  readonly world: World;
  /** Makes a lease read in an iteration that began then. Counts reads served and sent to Raft. */
  readonly read: (turnBeganAt: number) => readonly [served: number, asked: number];
}

/** The reads of a leader whose lease is valid according to its ticks. */
function leasing(environment: (life: SimulatedProcess) => Runtime['environment']): Served {
  const world = new World();
  const runtime: Runtime = {
    id: 'a' as NodeId,
    settings: defaultSettings,
    environment: environment(new SimulatedProcess(world, 'a')),
    instruments: new Instruments(),
    clock: new CallTiming(),
    post: (completion) => completion(),
    schedule: () => {},
  };
  let asked = 0;
  const raft = {
    leader: 'a' as NodeId,
    leaseReadIndex: (): LogIndex => 1 as LogIndex,
    read: (): void => void (asked += 1),
  };
  const reads = new Reads(runtime, raft, () => failure('timeout', 'late'));
  let served = 0;
  const read = (turnBeganAt: number): readonly [number, number] => {
    reads.add('lease', () => void (served += 1), Infinity);
    reads.submit(turnBeganAt, 1 as LogIndex);
    reads.applied(1 as LogIndex);
    return [served, asked];
  };
  return { runtime, world, read };
}

test('[NODE-16] after a stall within a turn, a lease read is confirmed by a majority', async () => {
  const { world, read } = leasing((life) => life);
  const startedAt = world.now;
  assert.deepEqual(read(startedAt), [1, 0]);
  await world.run(defaultSettings.electionTimeoutMs);
  assert.deepEqual(read(startedAt), [1, 1]);
});

test('[NODE-120] a lease from before the machine may have stood still is not used', async () => {
  let leaptAt = -Infinity;
  const { runtime, world, read } = leasing((life) => ({
    now: () => life.now(),
    setTimer: (delayMs, callback) => life.setTimer(delayMs, callback),
    defer: (callback) => life.defer(callback),
    random: () => life.random(),
    newId: () => life.newId(),
    log: (level, line) => life.log(level, line),
    leaptAt: () => leaptAt,
  }));
  const { environment } = runtime;
  assert.deepEqual(read(environment.now()), [1, 0]);
  leaptAt = environment.now();
  assert.deepEqual(read(environment.now()), [1, 1]);
  await world.run(2 * defaultSettings.electionTimeoutMs);
  // A new read is served under the new lease. The one before still waits for its majority.
  assert.deepEqual(read(environment.now()), [2, 1]);
});
