import { invariant } from '../../base/index.ts';
import { eventOf, type KeyVersion } from './key-version.ts';
import type { KeyEvent, RevisionEvents } from '../schema/types.ts';
import type { ByteString, Revision } from '../schema/basics.ts';

/** How many removed revisions may stay at the front of the array before it is shifted. */
const SLACK = 1024;
/**
 * `slice` stops after a revision with this many changes, since sending it to watches takes a while.
 */
const MANY_CHANGES = 512;
/** Revisions with more changes than this are sent to watches in parts. */
const MAX_CHANGES = 4096;
const CHANGES_PER_PART = 2048;
/** One call of `since` starts no further revision once it has scanned this many changes. */
const MAX_SCANNED = 16_384;

export type EventsSince =
  /**
   * `next` is the first revision that was not scanned; it is above the latest when there are no
   * more. `scanned` is the number of changes that were scanned.
   */
  | {
      readonly type: 'events';
      readonly events: readonly RevisionEvents[];
      readonly next: Revision;
      readonly scanned: number;
      /**
       * Set if `events` holds only part of revision `next`: the index of its first unread change.
       */
      readonly resumeAt?: number;
    }
  /** The requested revision is compacted: history begins after `compactRevision`. */
  | { readonly type: 'compacted'; readonly compactRevision: Revision };

/**
 * The changes of one revision. Most revisions change one key, which is stored without a list around
 * it to save memory.
 */
export type Changes = KeyVersion | readonly KeyVersion[];

export function changeCount(changes: Changes): number {
  return 'version' in changes ? 1 : changes.length;
}

/** Returns the change at `position`, which must be below `changeCount(changes)`. */
export function changeAt(changes: Changes, position: number): KeyVersion {
  return 'version' in changes ? changes : changes[position]!;
}

function* partsOf(changes: readonly KeyVersion[]): Generator<RevisionEvents> {
  const revision = changes[0]!.modRevision;
  for (let from = 0; from < changes.length; from += CHANGES_PER_PART) {
    const part = changes.slice(from, from + CHANGES_PER_PART);
    yield { revision, events: part.map((change) => eventOf(lend(change))) };
  }
}

function eventsOf(changes: Changes): RevisionEvents {
  const events = 'version' in changes ? [eventOf(changes)] : changes.map(eventOf);
  return { revision: changeAt(changes, 0).modRevision, events };
}

/** The changes of each revision, oldest first. Only `skipTo` leaves gaps. */
export class History {
  readonly #items: Changes[] = [];
  /** The index of the oldest kept revision. */
  #head = 0;
  #last: Revision;
  /** The skipped revisions, oldest first. Pins may still read those before them. */
  readonly #gaps: { readonly after: number; readonly last: number }[] = [];

  /** `last`: the revision before the first to be appended. */
  constructor(last: Revision) {
    this.#last = last;
  }

  get last(): Revision {
    return this.#last;
  }

  /** The oldest kept revision; `Infinity` without any. */
  get first(): number {
    const changes = this.#items[this.#head];
    return changes === undefined ? Infinity : changeAt(changes, 0).modRevision;
  }

  /** Adds the changes of the next revision, at least one. */
  append(changes: Changes): void {
    const revision = changeAt(changes, 0).modRevision;
    invariant(revision === this.#last + 1, 'history has no gaps', revision);
    this.#items.push(changes);
    this.#last = revision;
  }

  skipTo(last: Revision): void {
    this.#gaps.push({ after: this.#last, last });
    this.#last = last;
  }

  /** Returns a revision's changes; undefined if it was removed or is in the future. */
  at(revision: number): Changes | undefined {
    let position = this.#items.length - 1 - (this.#last - revision);
    for (const { after, last } of this.#gaps) {
      if (revision <= after) position += last - after;
      else if (revision <= last) return undefined;
    }
    return position < this.#head ? undefined : this.#items[position];
  }

  /** Removes the oldest revision, which must exist, and returns its changes. */
  takeFirst(): Changes {
    const first = this.#items[this.#head++]!;
    if (this.#head >= SLACK && this.#head * 2 >= this.#items.length) {
      this.#items.splice(0, this.#head);
      this.#head = 0;
    }
    return first;
  }

  /**
   * Returns the events of the retained revisions from `from` on. Stops after the first revision
   * with `MANY_CHANGES`, or before one with more than `MAX_CHANGES`: see `large`. The events are
   * valid until the next command is applied.
   */
  slice(from: number): RevisionEvents[] {
    const events: RevisionEvents[] = [];
    if (from <= (this.#gaps.at(-1)?.last ?? -1)) return events;
    const begin = this.#items.length - 1 - (this.#last - from);
    for (let position = Math.max(begin, this.#head); position < this.#items.length; position++) {
      const changes = this.#items[position]!;
      const count = changeCount(changes);
      if (count > MAX_CHANGES) break;
      events.push(eventsOf(changes));
      if (count >= MANY_CHANGES) break;
    }
    return events;
  }

  /**
   * Returns a revision's events in parts, if it has too many changes for `slice`; else undefined.
   */
  large(revision: number): Iterator<RevisionEvents> | undefined {
    const changes = this.at(revision);
    if (changes === undefined || 'version' in changes) return undefined;
    return changes.length > MAX_CHANGES ? partsOf(changes) : undefined;
  }

  /**
   * Returns the changes of keys from `start` (included) to `end` (excluded), for at most `limit`
   * revisions between `from` and `through` that have any. A revision's changes are returned
   * together if `skipped` is undefined. A caller that accepts a large revision in parts passes 0 as
   * `skipped`, or the `resumeAt` of its last call.
   */
  since(
    from: number,
    through: number,
    start: ByteString,
    end: ByteString | undefined,
    limit: number,
    skipped?: number,
  ): EventsSince {
    const events: RevisionEvents[] = [];
    const stop = Math.min(through, from + MAX_SCANNED - 1);
    let left = MAX_SCANNED;
    let next = from;
    for (; next <= stop && left > 0 && events.length < limit; next++) {
      const changes = this.at(next)!;
      if (skipped !== undefined && !('version' in changes) && changes.length > MAX_SCANNED) {
        if (next > from) break;
        return partOf(changes, skipped, start, end);
      }
      left -= changeCount(changes);
      const within = filterRevision(changes, start, end);
      if (within !== undefined) events.push(within);
    }
    return { type: 'events', events, next: next as Revision, scanned: MAX_SCANNED - left };
  }
}

function partOf(
  changes: readonly KeyVersion[],
  skipped: number,
  start: ByteString,
  end: ByteString | undefined,
): EventsSince {
  const part = changes.slice(skipped, skipped + MAX_CHANGES);
  const within = filterRevision(part, start, end);
  const revision = changes[0]!.modRevision;
  const found = { type: 'events', events: within ? [within] : [], scanned: part.length } as const;
  const resumeAt = skipped + part.length;
  if (resumeAt < changes.length) return { ...found, next: revision, resumeAt };
  return { ...found, next: (revision + 1) as Revision };
}

/**
 * The events of keys from `start` (included) to `end` (excluded); undefined when there are none.
 */
function filterRevision(
  changes: Changes,
  start: ByteString,
  end: ByteString | undefined,
): RevisionEvents | undefined {
  const within = ({ key }: KeyVersion): boolean => key >= start && (end === undefined || key < end);
  if ('version' in changes) return within(changes) ? eventsOf(lend(changes)) : undefined;
  const events: KeyEvent[] = [];
  for (const change of changes) if (within(change)) events.push(eventOf(lend(change)));
  return events.length === 0 ? undefined : { revision: changes[0]!.modRevision, events };
}

/**
 * Marks a version and its predecessor as held by a reader of history, so that neither is reused.
 */
function lend(version: KeyVersion): KeyVersion {
  version.isBorrowed = true;
  if (version.previous !== undefined) version.previous.isBorrowed = true;
  return version;
}
