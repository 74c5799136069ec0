/** The simulated nodes' memory: their budgets for state and log, and their heaps. */
import type { LogBudget } from '../../src/node/index.ts';
import type { StateBudget } from '../../src/transport/index.ts';
import type { Configuration } from './configuration.ts';
import type { SimulatedHost } from './host.ts';
import type { SimulatedNode } from './node.ts';

/** Each node's memory budget for the state: several times what the workloads need. */
const STATE_BYTES = 1_500_000;
/**
 * A process runs out of memory when its state exceeds its budget by this factor. Real nodes reserve
 * that margin, because a replica that is slow to save a snapshot still holds what was deleted
 * meanwhile.
 */
const DEADLY_FACTOR = 2.2;

/** Each node's memory budget for the state; undefined if there is no limit. */
export function stateBudgetOf({ extras = [] }: Configuration): StateBudget | undefined {
  if (!extras.includes('memory')) return undefined;
  return { heapBytes: STATE_BYTES, totalBytes: STATE_BYTES };
}

/** The budget of a store in memory, with floors as small as the simulated states. */
export function logBudgetOf(configuration: Configuration): LogBudget | undefined {
  const budget = { minBytes: 128_000, minTrailingBytes: 64_000, maxBytes: STATE_BYTES / 2 };
  return stateBudgetOf(configuration) && budget;
}

/** Lets the node's program take this share of the heap, until its process ends. */
export function occupyHeap({ incarnation, application }: SimulatedNode, share: number): void {
  const limitBytes = DEADLY_FACTOR * STATE_BYTES;
  incarnation.liveHeap = () => {
    const stateBytes = application.stateMachine.memory?.heapBytes ?? 0;
    return { usedBytes: share * limitBytes + stateBytes, limitBytes };
  };
}

/** Describes a node that still has the lowered limit of a full heap. */
export function loweredLimit(nodes: readonly SimulatedNode[]): string | undefined {
  const node = nodes.find(
    ({ raft }) => (raft.status().state?.limitBytes ?? Infinity) < STATE_BYTES,
  );
  return node && `${node.id} keeps a lowered limit for the state, although no heap is full`;
}

/** Throws an out-of-memory error if the node's state has far outgrown its budget. */
export function checkMemory({ node }: SimulatedHost, configuration: Configuration): void {
  const limit = stateBudgetOf(configuration)?.totalBytes;
  const memory = node?.application.stateMachine.memory;
  if (limit === undefined || memory === undefined) return;
  const usedBytes = memory.heapBytes + memory.valueBytes;
  if (usedBytes > DEADLY_FACTOR * limit) runOutOfMemory();
}

/**
 * Throws what a failed allocation throws. A real one would end a Worker, in which `--jobs` runs
 * seeds. Without the built-in's frame, the error would only reject the command.
 */
export function runOutOfMemory(): never {
  const error = new RangeError('Array buffer allocation failed');
  error.stack = `${String(error)}\n    at new ArrayBuffer (<anonymous>)`;
  throw error;
}
