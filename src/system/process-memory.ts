/** How much memory this process has. */
import { totalmem } from 'node:os';
import { constants, PerformanceObserver, type PerformanceEntry } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { resourceLimits } from 'node:worker_threads';
import { MIB } from '../base/index.ts';

/** The smallest share of V8's heap limit that the old space gets, unless an option sets it. */
const OLD_SHARE = 0.95;

export interface ProcessMemory {
  /** The limit of the old space, the heap for long-lived objects. */
  readonly heapBytes: number;
  /** The memory of the machine, or of the container if that has less. */
  readonly totalBytes: number;
}

export function processMemory(): ProcessMemory {
  // The container's memory limit. Without a limit, this is 0 or more than the machine has.
  const constrained = process.constrainedMemory();
  const machine = totalmem();
  return {
    heapBytes: oldSpaceBytes(),
    totalBytes: constrained > 0 ? Math.min(constrained, machine) : machine,
  };
}

/** Returns the bytes in use on V8's heap, including garbage that is not collected yet. */
export function usedHeapBytes(): number {
  return getHeapStatistics().used_heap_size;
}

let collections: PerformanceObserver | undefined;
let live: { readonly usedBytes: number; readonly limitBytes: number } | undefined;

/** Returns the old space after the last full garbage collection since the first call. */
export function liveHeap(): typeof live {
  if (collections !== undefined) return live;
  collections = new PerformanceObserver((list) => {
    if (!list.getEntries().some(isFullCollection)) return;
    const old = getHeapSpaceStatistics().filter((space) => !space.space_name.startsWith('new_'));
    const usedBytes = old.reduce((sum, space) => sum + space.space_used_size, 0);
    live = { usedBytes, limitBytes: Math.floor(oldSpaceBytes()) };
  });
  collections.observe({ entryTypes: ['gc'] });
  return undefined;
}

function isFullCollection({ detail }: PerformanceEntry & { detail?: unknown }): boolean {
  return (detail as { kind: number }).kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}

/**
 * Returns the size limit of V8's old space. V8 reports only a total limit, which includes the young
 * generation. By default the young generation takes 96 MiB, even with a small
 * `--max-old-space-size`. On machines with little memory, it takes less.
 */
function oldSpaceBytes(): number {
  const limit = getHeapStatistics().heap_size_limit;
  // `resourceLimits` is set only in a worker thread.
  const ofThread = (resourceLimits.maxOldGenerationSizeMb ?? Infinity) * MIB;
  const old = Math.min(ofThread, optionBytes('old') ?? Infinity);
  if (old < Infinity) return Math.min(old, limit);
  const semi = optionBytes('semi');
  // The young generation has two semi-spaces, and a space of the same size for large objects.
  return semi === undefined ? OLD_SHARE * limit : Math.max(limit - 3 * semi, limit / 2);
}

/** The size that `--max-old-space-size` or `--max-semi-space-size` gave to this process. */
function optionBytes(space: 'old' | 'semi'): number | undefined {
  const options = [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ');
  const pattern = new RegExp(`--max[-_]${space}[-_]space[-_]size[= ]"?(\\d+)`, 'g');
  const last = [...options.matchAll(pattern)].at(-1);
  return last === undefined ? undefined : Number(last[1]) * MIB;
}
