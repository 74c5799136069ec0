import type { CurrentState } from './entry-applier.ts';
import type { LargeRevision } from './node-contract.ts';
import type { ByteString, Revision } from './schema/basics.ts';
import type { FencingToken, RevisionEvents } from './schema/types.ts';
import type { RegistryState } from './state.ts';
import type { EventsSince } from './store/history.ts';

/**
 * Reports a replica's changes to its server: the events of keys for watches, and the decisions of
 * lock queues for waiting clients. It has one reader, whose position it keeps.
 */
export class EventFeed {
  readonly #current: CurrentState;
  /** The last revision that was handed to watches by `takeEvents` or `takeLarge`, or skipped. */
  #taken: Revision;
  #decisionListener: (token: FencingToken | undefined) => void = () => undefined;

  constructor(current: CurrentState) {
    this.#current = current;
    this.#taken = current.state.store.revision;
    this.#pinUnreadEvents(current.state);
  }

  /** Continues after the latest revision of the state that a restore has just installed. */
  stateReplaced(): void {
    const { state } = this.#current;
    this.#taken = state.store.revision;
    this.#pinUnreadEvents(state);
    this.onQueueEntryDecided(this.#decisionListener);
    this.#decisionListener(undefined);
  }

  /**
   * Pins history until `takeEvents` has returned it, so that a watch that keeps up misses no event.
   * `historyRevisions` and the memory limit still bound the pinned history.
   */
  #pinUnreadEvents(state: RegistryState): void {
    const kept = (): Revision =>
      state.budget.hasMuchGarbage
        ? state.store.revision
        : (Math.max(this.#taken, state.store.revision - state.limits.historyRevisions) as Revision);
    state.compaction.pin({
      get compactRevision(): Revision {
        return kept();
      },
    });
  }

  /**
   * Returns the revisions since the last call, up to the first with many changes. Call it after
   * every batch of applied entries, and again while revisions are left. `takeLarge` returns those
   * that have too many changes for this. The events are valid until the next command, which reuses
   * their records. Revisions may be missing before the first one: after a restore, or when a batch
   * was longer than history keeps. A watch that needs them continues with `eventsSince`.
   */
  takeEvents(): RevisionEvents[] {
    const { history } = this.#current.state.store;
    const events = history.slice(this.#taken + 1);
    const last = events.at(-1)?.revision;
    if (last !== undefined) this.#taken = last;
    return events;
  }

  /**
   * Returns the next revision in parts, if it has too many changes for `takeEvents`. The caller may
   * keep the parts.
   */
  takeLarge(): LargeRevision | undefined {
    const revision = (this.#taken + 1) as Revision;
    const { compaction, store } = this.#current.state;
    const parts = store.history.large(revision);
    if (parts === undefined) return undefined;
    const pin = { compactRevision: (revision - 1) as Revision };
    compaction.pin(pin);
    this.#taken = revision;
    return { revision, parts, end: () => compaction.unpin(pin) };
  }

  /** Discards the events that `takeEvents` would return. Used while there are no watches. */
  skipEvents(): void {
    this.#taken = this.#current.state.store.history.last;
  }

  /**
   * Returns changes of keys from `start` (included) to `end` (excluded; undefined: to the last),
   * from revision `from` on, for at most `limit` revisions that have any. To be repeated from
   * `next` on until that is above the latest revision. For `skipped` see `History.since`.
   */
  eventsSince(
    from: Revision,
    start: ByteString,
    end: ByteString | undefined,
    limit: number,
    skipped?: number,
  ): EventsSince {
    const { compaction, store } = this.#current.state;
    const { compactRevision } = compaction;
    if (from <= compactRevision) return { type: 'compacted', compactRevision };
    return store.history.since(from, this.#current.entries.revision, start, end, limit, skipped);
  }

  /**
   * Calls `listener` with the token of each lock queue entry that is granted or removed, possibly
   * during an unfinished command, and with undefined after a snapshot restore.
   */
  onQueueEntryDecided(listener: (token: FencingToken | undefined) => void): void {
    this.#decisionListener = listener;
    this.#current.state.store.locks.onDecided = ({ token }) => listener(token);
  }
}
