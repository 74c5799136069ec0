/** Gathers the changes of a revision that is read in parts, for each group of live watches. */
import type { KeyEvent, RevisionEvents } from '../../registry/index.ts';
import type { WatchSelection } from './event-filter.ts';
import type { LiveWatches, WatchGroup } from './live-watches.ts';

/** The events of one large revision for a group of watches with the same range and filter. */
export interface GroupEvents {
  readonly group: WatchGroup;
  readonly selection: WatchSelection;
  readonly revision: RevisionEvents['revision'];
  readonly events: KeyEvent[];
}

export class GatheredChanges {
  readonly #changes = new Map<WatchGroup, GroupEvents>();

  addPart(part: RevisionEvents, live: LiveWatches): void {
    const { revision } = part;
    for (const { group, selection, revisions } of live.select([part])) {
      const known = this.#changes.getOrInsert(group, { group, selection, revision, events: [] });
      for (const { events } of revisions) for (const event of events) known.events.push(event);
    }
  }

  /** Removes and returns the changes of one group; undefined after the last. */
  take(): GroupEvents | undefined {
    const [first] = this.#changes.values();
    if (first !== undefined) this.#changes.delete(first.group);
    return first;
  }
}
