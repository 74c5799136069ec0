import type { HistoryPin } from '../store/compaction.ts';
import { countAtRevision } from './counts.ts';
import { checkRevision, dueTimeOf } from './revision-times.ts';
import { firstRecords } from './ranges.ts';
import { findResumption } from './watch-resumption.ts';
import { ScanBudget } from './scan.ts';
import type { RegistryState } from '../state.ts';
import type { Steps } from '../steps.ts';
import type { OutdatedWatch, Resumption } from '../schema/past-types.ts';
import type { RangeQuery } from '../schema/types.ts';
import type { KeyRecord, Revision } from '../schema/basics.ts';

/**
 * Reads ranges of any size at fixed revisions, while commands are applied between its steps. Its
 * records are the store's own versions, so a result takes one reference for each key, however large
 * the values are. They are valid until `isLost` is true. The reader checks no permissions.
 */
export class RangeReader {
  /**
   * The latest revision when the reader was opened. Queries for revision 0 read at this revision.
   */
  readonly revision: Revision;
  readonly #state: RegistryState;
  readonly #isCurrent: () => boolean;
  readonly #oldest: Revision;
  readonly #dueTimes = new Map<Revision, number>();
  readonly #pin: HistoryPin;
  #isReleased = false;

  /**
   * @param revisions the revisions of all queries that it will serve
   * @param isCurrent returns false once a snapshot has replaced the state
   */
  constructor(state: RegistryState, revisions: readonly Revision[], isCurrent: () => boolean) {
    this.revision = state.store.revision;
    this.#state = state;
    this.#isCurrent = isCurrent;
    const fixed = revisions.map((revision) => revision || this.revision);
    this.#oldest = Math.min(...fixed) as Revision;
    for (const revision of fixed) {
      if (checkRevision(state, revision) !== undefined) this.#isReleased = true;
      else this.#dueTimes.set(revision, dueTimeOf(state, revision));
    }
    const kept = (): Revision => this.#keptRevision();
    this.#pin = {
      get compactRevision(): Revision {
        return kept();
      },
    };
    state.compaction.pin(this.#pin);
  }

  /**
   * Whether the reader no longer pins its revisions: it was closed or released for lack of memory,
   * or a snapshot has replaced the state. Its steps and records are then invalid.
   */
  get isLost(): boolean {
    return this.#isReleased || !this.#isCurrent();
  }

  /** Reads a range. `more` is true if the query's limit left out records. */
  *read(query: RangeQuery): Steps<{ records: readonly KeyRecord[]; more: boolean }> {
    const limit = query.limit === 0 ? Infinity : query.limit;
    const { records } = yield* firstRecords(this.#state, ...this.#fixed(query), limit + 1);
    const more = records.length > limit;
    if (more) records.pop();
    return { records, more };
  }

  *count(query: RangeQuery): Steps<number> {
    return (yield* countAtRevision(this.#state, ...this.#fixed(query))).count;
  }

  /**
   * Finds how a watch from a compacted revision can resume; see `findResumption`. The reader must
   * have been opened at the compact revision.
   */
  resume(watch: OutdatedWatch): Steps<Resumption | undefined> {
    return findResumption(this.#state, watch, this.#oldest);
  }

  close(): void {
    this.#isReleased = true;
    this.#state.compaction.unpin(this.#pin);
  }

  #fixed(query: RangeQuery): [RangeQuery, ScanBudget] {
    const revision = query.revision || this.revision;
    return [{ ...query, revision }, new ScanBudget(Infinity, false, this.#dueTimes.get(revision))];
  }

  /**
   * Returns the revision from which history is pinned. Releases the reader if the compacted history
   * that it pins takes too much memory.
   */
  #keptRevision(): Revision {
    const { compaction, budget, store } = this.#state;
    this.#isReleased ||= this.#oldest < compaction.compactRevision && budget.hasMuchGarbage;
    return this.#isReleased ? store.revision : this.#oldest;
  }
}
