/** How much memory this process has for the replicated state, its log and its clients. */
import { MIB } from '../../base/index.ts';
import type { LogBudget, NodeSettings } from '../../node/index.ts';
import { processMemory, type ProcessMemory } from '../../system/index.ts';
import type { StateBudget } from '../../transport/index.ts';

/**
 * The heap that the process uses without any replicated state. `PROGRAM_BYTES` is the process's
 * total memory in that case.
 */
const PROGRAM_HEAP_BYTES = 16 * MIB;
const PROGRAM_BYTES = 96 * MIB;
/**
 * The share of memory for the state. It is under half, since a follower holds two states while it
 * restores a snapshot. The rest is for the garbage collector and for work in flight.
 */
const STATE_SHARE = 0.45;
/** The minimum share of memory for the replicated state, however little memory there is. */
const MIN_SHARE = 0.1;
/** The part of the heap for the streams, open requests and watches of all clients. */
const CONNECTIONS_SHARE = 0.25;
/** Less log than this is not worth the fixed costs of a snapshot. */
const MIN_LOG_BYTES = 4 * MIB;

/**
 * Returns the memory budget of the state: `maxStateBytes` if that is finite, otherwise a share of
 * the process's memory.
 */
export function stateBudget(
  maxStateBytes: number | undefined,
  memory: ProcessMemory = processMemory(),
): StateBudget {
  if (maxStateBytes !== undefined && Number.isFinite(maxStateBytes)) {
    const bytes = Math.floor(maxStateBytes);
    return { heapBytes: bytes, totalBytes: bytes };
  }
  return {
    heapBytes: shareOf(memory.heapBytes, PROGRAM_HEAP_BYTES),
    totalBytes: shareOf(memory.totalBytes, PROGRAM_BYTES),
  };
}

/** Returns the budgets of a node. A setting that the user has given replaces its part of them. */
export function nodeBudgets(
  {
    store,
    settings = {},
  }: { store: { kind: string }; settings?: Partial<NodeSettings> | undefined },
  memory: ProcessMemory = processMemory(),
): { readonly stateBudget: StateBudget; readonly logBudget: LogBudget } {
  const { maxStateBytes, snapshotEveryEntries, snapshotEveryBytes, trailingEntries } = settings;
  const whole = stateBudget(maxStateBytes, memory);
  // A store in memory takes half, for its snapshot and its log.
  const isShared = store.kind === 'memory' && !Number.isFinite(maxStateBytes);
  const totalBytes = Math.floor(whole.totalBytes / (isShared ? 2 : 1));
  const logBudget = {
    minBytes: (snapshotEveryEntries ?? snapshotEveryBytes) ? Infinity : MIN_LOG_BYTES,
    minTrailingBytes: trailingEntries ? Infinity : MIN_LOG_BYTES,
    maxBytes: store.kind === 'memory' ? totalBytes / 2 : Infinity,
  };
  return { stateBudget: { ...whole, totalBytes }, logBudget };
}

export function connectionsHeapBytes(): number {
  const { heapBytes, totalBytes } = processMemory();
  return Math.floor(CONNECTIONS_SHARE * Math.min(heapBytes, totalBytes));
}

function shareOf(bytes: number, taken: number): number {
  return Math.floor(Math.max(MIN_SHARE * bytes, STATE_SHARE * (bytes - taken)));
}
