/** The watches that receive each batch as soon as it is applied, grouped by range and filter. */
import type { KeyEvent, KeyRange, RevisionEvents } from '../../registry/index.ts';
import { selectEvents, type EventFilter, type WatchSelection } from './event-filter.ts';
import { RangeIndex } from './range-index.ts';
import type { Watcher } from './watcher.ts';

/** Watches with the same range and filter: they receive the same bytes. */
export interface WatchGroup {
  readonly filter: EventFilter;
  readonly watchers: Set<Watcher>;
}

/** The groups of one range, and the current batch's changes in that range. */
interface WatchedRange extends KeyRange {
  readonly groups: Map<EventFilter, WatchGroup>;
  pending: { readonly revision: RevisionEvents['revision']; readonly events: KeyEvent[] }[];
}

/** The changes to send to one group. */
export interface GroupChanges {
  readonly group: WatchGroup;
  readonly selection: WatchSelection;
  readonly revisions: readonly RevisionEvents[];
}

export class LiveWatches {
  readonly #ranges = new RangeIndex<WatchedRange>();

  get isEmpty(): boolean {
    return this.#ranges.size === 0;
  }

  addWatcher(watcher: Watcher): void {
    const { start, end, filter } = watcher;
    let range = this.#ranges.get(watcher);
    if (range === undefined) {
      range = { start, end, groups: new Map(), pending: [] };
      this.#ranges.addRange(range);
    }
    const group = range.groups.get(filter);
    if (group === undefined) range.groups.set(filter, { filter, watchers: new Set([watcher]) });
    else group.watchers.add(watcher);
  }

  removeWatcher(watcher: Watcher): void {
    const range = this.#ranges.get(watcher);
    const group = range?.groups.get(watcher.filter);
    if (range === undefined || group === undefined) return;
    group.watchers.delete(watcher);
    if (group.watchers.size > 0) return;
    range.groups.delete(watcher.filter);
    if (range.groups.size === 0) this.#ranges.removeRange(range);
  }

  *groups(): IterableIterator<WatchGroup> {
    for (const range of this.#ranges) yield* range.groups.values();
  }

  /** Returns what the batch changed for each group of watches that gets any of it. */
  *select(applied: readonly RevisionEvents[]): Generator<GroupChanges> {
    for (const [{ start, end, groups }, changes] of this.#collect(applied)) {
      for (const group of groups.values()) {
        const selection = { start, end, filter: group.filter };
        const revisions = selectEvents(changes, selection);
        if (revisions.length > 0) yield { group, selection, revisions };
      }
    }
  }

  /** Returns every range in which the batch changed something, with these changes. */
  #collect(applied: readonly RevisionEvents[]): [WatchedRange, readonly RevisionEvents[]][] {
    const touched: WatchedRange[] = [];
    let revision: RevisionEvents['revision'];
    let event: KeyEvent;
    const collect = (range: WatchedRange): void => {
      const newest = range.pending.at(-1);
      if (newest === undefined) touched.push(range);
      if (newest?.revision === revision) newest.events.push(event);
      else range.pending.push({ revision, events: [event] });
    };
    for (const one of applied) {
      revision = one.revision;
      for (event of one.events) this.#ranges.visit(event.record.key, collect);
    }
    return touched.map((range) => {
      const revisions = range.pending;
      range.pending = [];
      return [range, revisions];
    });
  }
}
