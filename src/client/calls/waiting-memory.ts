/** Bounds the memory of waiting calls. A burst arrives before any rate could limit it. */
import { HoldfastError, MIB } from '../../base/index.ts';
import { processMemory, usedHeapBytes, type ProcessMemory } from '../../system/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { Rejections } from './rejections.ts';

/** Any process has room for so many calls, which are more than a window, and for such values. */
const FREE_CALLS = 5_000;
const FREE_BYTES = 16 * MIB;
/** The rest is for the calls to finish. Kinds of calls differ in size, so the heap is measured. */
const HEAP_SHARE = 0.75;
const CHECKS_PER_LOOK = 64;

const REJECTIONS = new WeakMap<ClientEnvironment, Rejections>();
let memory: ProcessMemory | undefined;
let checks = 0;
let usedBytes = 0;

/**
 * Whether many calls wait in a heap that is nearly full, or their values take too much memory.
 * @param laterBytes what those calls will take of the heap in addition, once they start
 */
export function fillsMemory(calls: number, valueBytes = 0, laterBytes = 0): boolean {
  if (calls < FREE_CALLS && valueBytes < FREE_BYTES) return false;
  const { heapBytes, totalBytes } = (memory ??= processMemory());
  if (checks++ % CHECKS_PER_LOOK === 0) usedBytes = usedHeapBytes();
  const fillsHeap = calls >= FREE_CALLS && usedBytes + laterBytes > HEAP_SHARE * heapBytes;
  return fillsHeap || valueBytes >= totalBytes / 4;
}

export function rejectionForMemory(environment: ClientEnvironment): Promise<never> {
  return REJECTIONS.getOrInsertComputed(environment, (key) => new Rejections(key, full)).later();
}

function full(): HoldfastError {
  const cause = 'the call was not sent, since those that wait before it would fill the memory';
  return new HoldfastError('overloaded', `${cause}. It is safe to retry. Make fewer calls at once`);
}
