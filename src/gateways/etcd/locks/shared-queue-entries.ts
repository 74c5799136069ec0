/** Counts the calls at one node that wait with the same lease in the same queue. */
import { bytesToByteString } from '../../../base/index.ts';
import type { EtcdNode } from '../node/index.ts';
import type { Taken } from './wait-queue.ts';

interface SharedEntry {
  calls: number;
  /** The entry as seen by the call that wrote the key last. */
  latest: Taken | undefined;
}

export interface EntryShare {
  took(taken: Taken): void;
  /** Ends this call's share of the queue entry. Returns the entry if no other call waits for it. */
  leave(): Taken | undefined;
}

const entriesOfNodes = new WeakMap<EtcdNode, Map<string, SharedEntry>>();

export function shareQueueEntry(node: EtcdNode, key: Uint8Array): EntryShare {
  const queueEntries = entriesOfNodes.getOrInsert(node, new Map());
  const name = bytesToByteString(key);
  const queueEntry = queueEntries.getOrInsert(name, { calls: 0, latest: undefined });
  queueEntry.calls += 1;
  return {
    took(taken) {
      if (taken.written > (queueEntry.latest?.written ?? 0)) queueEntry.latest = taken;
    },
    leave() {
      if (--queueEntry.calls > 0) return undefined;
      queueEntries.delete(name);
      return queueEntry.latest;
    },
  };
}
