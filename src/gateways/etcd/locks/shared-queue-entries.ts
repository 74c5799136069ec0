/** Counts the calls at one node that wait with the same lease in the same queue. */
import { bytesToByteString } from '../../../base/index.ts';
import type { EtcdNode } from '../node/index.ts';
import type { Taken } from './wait-queue.ts';

interface SharedPlace {
  calls: number;
  /** The entry as seen by the call that wrote the key last. */
  latest: Taken | undefined;
}

export interface PlaceShare {
  took(taken: Taken): void;
  /** Ends this call's share of the queue entry. Returns the entry if no other call waits for it. */
  leave(): Taken | undefined;
}

const placesOfNodes = new WeakMap<EtcdNode, Map<string, SharedPlace>>();

export function sharePlace(node: EtcdNode, key: Uint8Array): PlaceShare {
  const places = placesOfNodes.get(node) ?? new Map<string, SharedPlace>();
  placesOfNodes.set(node, places);
  const name = bytesToByteString(key);
  const place = places.get(name) ?? { calls: 0, latest: undefined };
  places.set(name, place);
  place.calls += 1;
  return {
    took(taken) {
      if (taken.written > (place.latest?.written ?? 0)) place.latest = taken;
    },
    leave() {
      if (--place.calls > 0) return undefined;
      places.delete(name);
      return place.latest;
    },
  };
}
