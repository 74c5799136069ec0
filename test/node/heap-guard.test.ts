/** What a node does as its heap fills. Sizes are percentages of the heap. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeOptions } from '../../src/node/index.ts';
import { HeapGuard } from '../../src/node/members/heap-guard.ts';

function guarded(maxStateBytes = Infinity, level = 6) {
  const memory = { heapBytes: 0 };
  const events: string[] = [];
  let live: object | undefined;
  const guard = new HeapGuard({
    stateBudget: { heapBytes: 45, totalBytes: 1000 },
    settings: { maxStateBytes },
    stateMachine: { memory },
    environment: { liveHeap: () => live, log: (kind: string) => events.push(kind) },
    transport: { identityChanged: () => events.push('announce') },
  } as unknown as NodeOptions);
  return (state: number, collected?: number, role?: 'leader' | 'restoring'): string => {
    memory.heapBytes = state;
    if (collected !== undefined) live = { usedBytes: collected, limitBytes: 100 };
    guard.check(role === 'leader', role === 'restoring', level);
    return [guard.budget!.heapBytes, ...events.splice(0)].join(' ');
  };
}

test('[SRV-920] a state that fills the heap is capped, also between two collections', () => {
  const step = guarded();
  assert.deepEqual(
    [step(0, 60), step(14), step(15), step(22), step(10), step(9)],
    ['45', '45', '15 warn announce', '15', '15', '45 info announce'],
  );
});

test('[SRV-920] with a small state, maxStateBytes or level 5, a node only warns', () => {
  const step = guarded();
  assert.deepEqual([step(1, 90), step(4), step(5)], ['45 warn', '45', '5 warn announce']);
  assert.equal(guarded(45)(30, 90), '45 warn');
  assert.equal(guarded(Infinity, 5)(30, 90), '45 warn');
});

test('[SRV-920] a leader withdraws only a cap that it announced as a follower', () => {
  const step = guarded();
  assert.deepEqual(
    [step(40, 90), step(40, 50, 'leader'), step(40, 90, 'leader'), step(40, 50, 'leader')],
    ['40 warn announce', '45 info announce', '40 warn', '45 info'],
  );
});

test('[SRV-920] a restore does not count, and a leader keeps its connections', () => {
  const step = guarded();
  assert.deepEqual(
    [step(40, 90, 'restoring'), step(40), step(40, 90, 'leader'), step(40)],
    ['45', '45', '40 warn', '40 announce'],
  );
});
