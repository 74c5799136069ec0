import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommitDelay } from '../../src/node/calls/commit-delay.ts';
import { CallTiming, defaultSettings } from '../../src/node/index.ts';
import { Instruments } from '../../src/node/runtime/instruments.ts';
import type { Runtime } from '../../src/node/runtime/runtime.ts';
import type { NodeId } from '../../src/raft/index.ts';
import { SimulatedProcess } from '../../jepsen-lite/simulation/process-clock.ts';
import { World } from '../../jepsen-lite/simulation/world.ts';

interface Fixture {
  readonly delay: CommitDelay;
  readonly turns: () => number;
  readonly pass: (ms: number) => Promise<void>;
}

function fixture(writeMs = 0.5): Fixture {
  const world = new World(1);
  let turns = 0;
  const runtime: Runtime = {
    id: 'a' as NodeId,
    settings: defaultSettings,
    environment: new SimulatedProcess(world, 'a'),
    instruments: new Instruments(),
    clock: new CallTiming(),
    post: (completion) => completion(),
    schedule: () => void turns++,
    countJoined: (command) => command[0]!,
  };
  const delay = new CommitDelay(runtime, () => writeMs);
  return { delay, turns: () => turns, pass: (ms) => world.run(ms) };
}

/** Returns commands with one caller each. A command's first byte is its number of callers. */
function queue(length: number): { command: Uint8Array }[] {
  return Array.from({ length }, () => ({ command: Uint8Array.of(1) }));
}

/** Completes calls whose callers send nothing more, while another caller's proposal waits. */
function inVain(delay: CommitDelay, now: number): boolean {
  delay.onSettled(50);
  if (!delay.waits(queue(1), now)) {
    delay.taken();
    return false;
  }
  assert.equal(delay.waits(queue(1), now + 2), false, 'no longer than 2 ms');
  delay.taken();
  return true;
}

void test('[NODE-63] proposals are delayed for callers that just got a result', async () => {
  const { delay, turns, pass } = fixture();
  assert.equal(delay.waits(queue(10), 0), false, 'nobody was answered');
  delay.taken();
  delay.onSettled(40);
  assert.equal(delay.waits(queue(1), 0.1), true);
  assert.equal(delay.waits(queue(38), 0.2), true);
  assert.equal(delay.waits(queue(39), 0.3), false, 'twenty here for each of the one still awaited');
  delay.taken();
  await pass(10);
  assert.equal(turns(), 0, 'the timer is not left behind');
});

void test('[NODE-63] a wait ends after 2 ms, with a turn to end it in', async () => {
  const { delay, turns, pass } = fixture();
  delay.onSettled(10);
  assert.equal(delay.waits(queue(1), 0), true);
  await pass(1);
  assert.equal(turns(), 0);
  await pass(1);
  assert.equal(turns(), 1);
  assert.equal(delay.waits(queue(1), 1.99), false, 'also when the timer runs a little early');
});

/** Returns whether the first of two callers waits for the second, which is `lagMs` behind. */
function pairWaits(delay: CommitDelay, now: number, lagMs: number): boolean {
  delay.onSettled(2);
  const waits = delay.waits(queue(1), now);
  if (!waits) delay.taken();
  assert.equal(delay.waits(queue(waits ? 2 : 1), now + lagMs), false);
  delay.taken();
  return waits;
}

void test('[NODE-63] one caller never waits', () => {
  const { delay } = fixture();
  delay.onSettled(1);
  assert.equal(delay.waits(queue(1), 0), false);
});

void test('[NODE-63] two callers share a write if they lag by less than it takes', () => {
  for (const [writeMs, lagMs, expected] of [
    [0.5, 0.3, 100],
    [5, 1.5, 100],
    [0.5, 0.8, 5],
    [0, 0.1, 5],
  ] as const) {
    const { delay } = fixture(writeMs);
    const rounds = Array.from({ length: 100 }, (_, round) => pairWaits(delay, round * 10, lagMs));
    assert.equal(rounds.filter(Boolean).length, expected, `${lagMs} ms behind, ${writeMs} ms`);
  }
});

void test('[NODE-63] each write in a batch counts as a caller', () => {
  const { delay } = fixture();
  const batch = { command: Uint8Array.of(2) };
  delay.onSettled(2);
  assert.equal(delay.waits([batch], 0), false, 'both callers are back');
  delay.taken();
  delay.onSettled(3);
  assert.equal(delay.waits([batch], 10), true);
  assert.equal(delay.waits([batch, ...queue(1)], 10.2), false);
});

void test('[NODE-63] many commands are worth a delay that is longer than a write', () => {
  const { delay } = fixture(0);
  for (const now of [0, 10]) {
    delay.onSettled(4);
    assert.equal(delay.waits(queue(1), now), true);
    assert.equal(delay.waits(queue(4), now + 1.5), false);
    delay.taken();
  }
});

void test('[NODE-63] callers who do not come back delay less and less', () => {
  const { delay } = fixture();
  const gaps: number[] = [];
  let gap = 0;
  for (let round = 0; round < 2000; round++) {
    if (inVain(delay, round * 10)) {
      gaps.push(gap);
      gap = 0;
    } else gap++;
  }
  assert.deepEqual(gaps.slice(0, 7), [0, 8, 16, 32, 64, 128, 256]);
  assert.ok(gaps.slice(7).every((each) => each === 256));
});

void test('[NODE-63] callers that left while nothing was delayed are not waited for', () => {
  const { delay } = fixture();
  assert.ok(inVain(delay, 0));
  assert.ok(!inVain(delay, 10));
  for (let i = 0; i < 7; i++) {
    delay.onSettled(1);
    assert.equal(delay.waits(queue(1), 20 + i), false);
    delay.taken();
  }
  assert.ok(pairWaits(delay, 100, 0.1));
});

void test('[NODE-63] a wait that was of use lets the next one begin at once', () => {
  const { delay } = fixture();
  assert.ok(inVain(delay, 0));
  for (let i = 0; i < 8; i++) assert.ok(!inVain(delay, 10 + i));
  delay.onSettled(10);
  delay.waits(queue(1), 100);
  assert.equal(delay.waits(queue(400), 100.5), false);
  delay.taken();
  assert.ok(inVain(delay, 200));
  for (let i = 0; i < 8; i++) assert.ok(!inVain(delay, 300 + i), 'as few as after the first');
  assert.ok(inVain(delay, 400));
});
