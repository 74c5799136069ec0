/** Lists the state as individual entries, for comparing replicas. */
import type { StateEntry } from '../base/index.ts';
import { jsonOf } from './off-heap.ts';
import type { CapturedState } from './snapshot.ts';

/** The property name under which unacknowledged effects are listed. */
const EFFECTS = 'pendingEffects';

/**
 * Yields a state's properties, map entries and effects. Equal states yield the same entries on all
 * replicas.
 */
export function* entriesIn({
  values,
  maps,
  effects,
}: CapturedState): Generator<StateEntry, undefined> {
  for (const [property, json] of values) yield { property, value: json ?? 'undefined' };
  const all = [...maps, { kind: 'map', name: EFFECTS, pages: effects }];
  for (const { kind, name: property, pages } of all) {
    const isOrdered = kind === 'map';
    for (const { keys, values: contents } of pages) {
      for (let i = 0; i < keys.length; i++) {
        const key = keys[i];
        if (key === undefined) continue;
        yield { property, key, value: jsonOf(contents[i]), isOrdered };
      }
    }
  }
}
