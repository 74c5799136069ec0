/** What a node concludes from the stalls of its process. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Environment } from '../../src/node/index.ts';
import { LoopStalls } from '../../src/node/runtime/loop-stalls.ts';

function watched() {
  let nowMs = 0;
  const lines: string[] = [];
  const log = (_level: string, line: string): void => void lines.push(line.split(/[:.]/)[0]!);
  const stalls = new LoopStalls({ now: () => nowMs, log } as Environment);
  const iterate = (afterMs: number, lateMs = afterMs): void => {
    nowMs += afterMs;
    stalls.late(lateMs);
  };
  return { stalls, lines, iterate };
}

test('[BUSY-1] repeated stalls make a process busy, and a single pause does not', () => {
  const { stalls, iterate } = watched();
  iterate(30_000);
  assert.equal(stalls.iterationMs, 0);
  iterate(60);
  assert.deepEqual([stalls.iterationMs, stalls.isOverloaded], [60, false]);
  iterate(3_000);
  assert.deepEqual([stalls.iterationMs, stalls.isOverloaded], [3_000, true]);
  iterate(4_000, 0);
  assert.deepEqual([stalls.iterationMs, stalls.isOverloaded], [0, false]);
});

test('[BUSY-7] an overloaded process warns once a minute', () => {
  const { stalls, lines, iterate } = watched();
  for (let i = 0; i < 200; i++) iterate(600);
  const overloaded = 'this process is overloaded';
  assert.deepEqual(lines, ['the event loop was blocked for 600 ms', overloaded, overloaded]);
  assert.match(stalls.recent!, /take 600 ms.*more processes/);
});

test('[BUSY-7] so does one with stalls of several seconds', () => {
  for (const stallsMs of [[2_000, 4_100], [5_000]]) {
    const { stalls, lines, iterate } = watched();
    for (let i = 0; i < 10; i++) for (const ms of stallsMs) iterate(ms);
    const first = `the event loop was blocked for ${stallsMs[0]} ms`;
    assert.deepEqual(lines, [first, 'this process is overloaded']);
    assert.equal(stalls.isOverloaded, true);
  }
});
