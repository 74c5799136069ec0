import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommitDelay } from '../../src/node/calls/commit-delay.ts';
import { CallTiming, defaultSettings } from '../../src/node/index.ts';
import { Instruments } from '../../src/node/runtime/instruments.ts';
import type { NodeId } from '../../src/raft/index.ts';
import { SimulatedProcess } from '../../jepsen-lite/simulation/process-clock.ts';
import { World } from '../../jepsen-lite/simulation/world.ts';

interface Fixture {
  readonly delay: CommitDelay;
  readonly turns: () => number;
  readonly pass: (ms: number) => Promise<void>;
}

function fixture(): Fixture {
  const world = new World(1);
  let turns = 0;
  const delay = new CommitDelay({
    id: 'a' as NodeId,
    settings: defaultSettings,
    environment: new SimulatedProcess(world, 'a'),
    instruments: new Instruments(),
    clock: new CallTiming(),
    post: (completion) => completion(),
    schedule: () => void turns++,
  });
  return { delay, turns: () => turns, pass: (ms) => world.run(world.now + ms) };
}

/** Completes calls whose callers send nothing more, while another caller's proposal waits. */
function inVain(delay: CommitDelay, now: number): boolean {
  delay.onSettled(50);
  if (!delay.waits(1, now)) {
    delay.taken();
    return false;
  }
  assert.equal(delay.waits(1, now + 2), false, 'no longer than 2 ms');
  delay.taken();
  return true;
}

void test('[NODE-63] proposals are delayed for callers that just got a result', async () => {
  const { delay, turns, pass } = fixture();
  assert.equal(delay.waits(10, 0), false, 'nobody was answered');
  delay.taken();
  delay.onSettled(40);
  assert.equal(delay.waits(1, 0.1), true);
  assert.equal(delay.waits(38, 0.2), true);
  assert.equal(delay.waits(39, 0.3), false, 'twenty here for each of the one still awaited');
  delay.taken();
  await pass(10);
  assert.equal(turns(), 0, 'the timer is not left behind');
});

void test('[NODE-63] a wait ends after 2 ms, with a turn to end it in', async () => {
  const { delay, turns, pass } = fixture();
  delay.onSettled(10);
  assert.equal(delay.waits(1, 0), true);
  await pass(1);
  assert.equal(turns(), 0);
  await pass(1);
  assert.equal(turns(), 1);
  assert.equal(delay.waits(1, 1.99), false, 'also when the timer runs a little early');
});

void test('[NODE-63] few callers never wait for each other', () => {
  const { delay } = fixture();
  delay.onSettled(2);
  assert.equal(delay.waits(1, 0), false);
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

void test('[NODE-63] a wait that was of use lets the next one begin at once', () => {
  const { delay } = fixture();
  assert.ok(inVain(delay, 0));
  for (let i = 0; i < 8; i++) assert.ok(!inVain(delay, 10 + i));
  delay.onSettled(10);
  delay.waits(1, 100);
  assert.equal(delay.waits(400, 100.5), false);
  delay.taken();
  assert.ok(inVain(delay, 200));
  for (let i = 0; i < 8; i++) assert.ok(!inVain(delay, 300 + i), 'as few as after the first');
  assert.ok(inVain(delay, 400));
});
