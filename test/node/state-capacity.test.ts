/** A replica whose memory for the state is short. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Peers } from '../../src/node/members/peers.ts';
import { StateCapacity } from '../../src/node/members/state-capacity.ts';
import type { Runtime } from '../../src/node/runtime/runtime.ts';
import type { StateMachine } from '../../src/node/runtime/state-machine.ts';

test('[SRV-60] every replica frees memory by itself while little is left', () => {
  const memory = { heapBytes: 90, valueBytes: 0 };
  const freeMemory = (): void => void (memory.heapBytes -= 10);
  const lines: string[] = [];
  const environment = { log: (_: string, line: string) => void lines.push(line) };
  const budgets = [{ id: 'a', budget: { heapBytes: 100, totalBytes: 100 } }];
  const capacity = new StateCapacity(
    { environment } as unknown as Runtime,
    { stateBudgets: () => budgets } as unknown as Peers,
    { memory, freeMemory } as unknown as StateMachine,
    () => ({ commands: 0, bytes: 0 }),
  );
  for (let ticks = 0; ticks < 5; ticks++) capacity.tick();
  assert.equal(memory.heapBytes, 70, 'and no longer than that');
  assert.match(lines.join(), /delete keys.*below its memory limit again/);
});
