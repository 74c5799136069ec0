import { KEY_BYTES, LoadedRegistry, VALUE_BYTES } from './loaded-registry.ts';

/** Heap in addition to keys and values, in bytes for each key. */
export interface Memory {
  /** Including the history that the limits keep. */
  readonly withHistory: number;
  /** After a compaction of the history. */
  readonly compacted: number;
}

/** Enough commands to remove everything that is compacted. */
const TICKS = 10_000;

function heapBytes(): number {
  for (let i = 0; i < 4; i++) globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

export function memoryPerKey(keys: number): Memory {
  const before = heapBytes();
  const registry = new LoadedRegistry(keys);
  const beside = (): number => (heapBytes() - before) / keys - KEY_BYTES - VALUE_BYTES;
  const withHistory = beside();
  registry.do({ type: 'compact', revision: registry.machine.view.revision });
  for (let i = 0; i < TICKS; i++) registry.do({ type: 'tick' });
  const compacted = beside();
  // Keeps the registry in use, so that it is not collected before the measurement.
  if (registry.machine.view.revision === 0) throw new Error('nothing was put');
  return { withHistory, compacted };
}
