/** The simulated nodes' memory budget for the state. */
import type { StateBudget } from '../../src/transport/index.ts';
import type { Configuration } from './configuration.ts';
import type { SimulatedHost } from './host.ts';

/** Several times what the workloads need. */
const STATE_BYTES = 1_500_000;
/**
 * A process dies if the state takes this many times its budget. A replica that is slow to save a
 * snapshot still holds what was deleted meanwhile, and nodes reserve memory for that.
 */
const DEADLY_FACTOR = 2.2;

/** Each node's memory budget for the state; undefined if there is no limit. */
export function stateBudgetOf({ extras = [] }: Configuration): StateBudget | undefined {
  if (!extras.includes('memory')) return undefined;
  return { heapBytes: STATE_BYTES, totalBytes: STATE_BYTES };
}

/** Throws what a process throws when its state has outgrown its memory. */
export function checkMemory({ node }: SimulatedHost, configuration: Configuration): void {
  const limit = stateBudgetOf(configuration)?.totalBytes;
  const memory = node?.application.stateMachine.memory;
  if (limit === undefined || memory === undefined) return;
  const usedBytes = memory.heapBytes + memory.valueBytes;
  if (usedBytes > DEADLY_FACTOR * limit) runOutOfMemory();
}

/** Fails a real allocation. A `RangeError` constructed in code would only reject the command. */
export function runOutOfMemory(): void {
  void new ArrayBuffer(Number.MAX_SAFE_INTEGER);
}
