/** Lets a watch resume from a compacted revision if it has lost no event. */
import type { Revision } from '../schema/basics.ts';
import { encodeEvents } from '../schema/codec/events.ts';
import type { OutdatedWatch, Resumption } from '../schema/past-types.ts';
import type { KeyEvent, KeyRange } from '../schema/types.ts';
import type { RegistryState } from '../state.ts';
import type { Steps } from '../steps.ts';
import { ScanBudget, scanInSteps } from './scan.ts';

/**
 * Returns how a watch from a compacted revision can resume; undefined if it may have lost an event.
 * @param pinned the compact revision when the steps began; history must be pinned from there on
 */
export function* findResumption(
  state: RegistryState,
  watch: OutdatedWatch,
  pinned: Revision,
): Steps<Resumption | undefined> {
  const { start, end, from, wantsPuts } = watch;
  if (from <= state.compaction.deletes.knownAfter) return undefined;
  // etcd's Go clients resume at the last revision that they saw, not after it. So the puts of that
  // revision are rebuilt from the keys that still have it as their `modRevision`.
  const events: KeyEvent[] = [];
  let [hasLostPut, hasOldKey] = [false, false];
  yield* scanInSteps(state, watch, pinned, new ScanBudget(Infinity, false), (record) => {
    hasLostPut = wantsPuts && record.modRevision > from;
    hasOldKey = record.createRevision <= from;
    if (wantsPuts && record.modRevision === from) {
      events.push({ type: 'put', record, previous: undefined, cause: 'request' });
    }
    return !hasLostPut;
  });
  if (hasLostPut) return undefined;
  const isOneLiveKey = hasOldKey && end === `${start}\0`;
  const { deletes } = state.compaction;
  if (!isOneLiveKey && deletes.mayHave(watch, from)) return undefined;
  const payload = encodeEvents([{ revision: from as Revision, events }]);
  const next = yield* nextChange(state, watch, pinned + 1);
  return { next, payload: events.length === 0 ? undefined : payload };
}

/**
 * Returns the revision of the range's next change, where the watch resumes. A watch that resumed at
 * the oldest revision would be overtaken by the next compaction.
 */
function* nextChange(
  { store }: RegistryState,
  { start, end }: KeyRange,
  from: number,
): Steps<number> {
  const { history } = store;
  const { last } = history;
  for (let next = from; next <= last;) {
    const found = history.since(next, last, start, end, 1);
    if (found.type === 'compacted') return next;
    if (found.events[0] !== undefined) return found.events[0].revision;
    ({ next } = found);
    yield;
  }
  return last + 1;
}
