import type {
  EventFeed,
  KeyEvent,
  RegistryView,
  Revision,
  RevisionEvents,
} from '../../registry/index.ts';
import { splitChunks, chunkOf, revisionBytes, type EventChunk } from './event-chunks.ts';
import { selectEvents, wantsPrevious, type WatchSelection } from './event-filter.ts';

/** What watches need from the registry. */
export interface WatchSource {
  readonly view: Pick<RegistryView, 'revision' | 'compactRevision' | 'rights' | 'machines'>;
  readonly feed: Pick<EventFeed, 'takeEvents' | 'takeLarge' | 'skipEvents' | 'eventsSince'>;
}

export type HistorySlice =
  | {
      readonly type: 'events';
      /** The events that were read; undefined if nothing in the range changed. */
      readonly chunk: EventChunk | undefined;
      /** The first revision that was not read. */
      readonly next: number;
    }
  | { readonly type: 'compacted'; readonly firstRevision: number }
  | Gathering;

/** The selected events of a partly read large revision. The next `read` continues it. */
interface Gathering {
  readonly type: 'gathering';
  readonly events: KeyEvent[];
  readonly bytes: number;
  readonly resumeAt: number;
}

/**
 * The most revisions with changes that one read from history returns. They are then split by size.
 */
const REVISIONS_PER_SLICE = 512;
/** The most slices of history in the cache. `maxKeptBytes` limits their total size. */
const MAX_KEPT_SLICES = 256;

/**
 * Reads history in slices of limited size. Slices are cached while any watch is behind, so that
 * watches with the same range, filter and position share the reading and the encoding. A finished
 * slice never changes.
 */
export class HistoryReader {
  readonly #feed: WatchSource['feed'];
  readonly #sliceBytes: number;
  readonly #maxKeptBytes: number;
  readonly #kept = new Map<string, HistorySlice>();
  #keptBytes = 0;
  /** Changes scanned since `takeScanned` was called. */
  #scanned = 0;

  /** `maxKeptBytes` is the size limit of the cache. */
  constructor(feed: WatchSource['feed'], sliceBytes: number, maxKeptBytes: number) {
    this.#feed = feed;
    this.#sliceBytes = sliceBytes;
    this.#maxKeptBytes = maxKeptBytes;
  }

  /** Returns the slice that starts at revision `from`, or `compacted` if that revision is gone. */
  read(selection: WatchSelection, from: number): HistorySlice {
    const kept = this.#kept.get(cacheKeyOf(selection, from));
    return kept === undefined || kept.type === 'gathering'
      ? this.#read(selection, from, kept)
      : kept;
  }

  /**
   * The oldest revision that history still has, if it is later than `from`; undefined otherwise.
   */
  compactedBeyond(from: number): number | undefined {
    const part = this.#feed.eventsSince(from as Revision, '', undefined, 1, 0);
    return part.type === 'compacted' ? part.compactRevision + 1 : undefined;
  }

  /** Returns how many changes were scanned since the last call. */
  takeScanned(): number {
    const scanned = this.#scanned;
    this.#scanned = 0;
    return scanned;
  }

  /**
   * Caches one revision's changes, already filtered for `selection`, as a slice of history. Returns
   * their chunk.
   */
  keepChanges(selection: WatchSelection, changes: RevisionEvents): EventChunk {
    const [chunk] = splitChunks([changes], wantsPrevious(selection.filter), this.#sliceBytes);
    const { revision } = changes;
    this.#keep(cacheKeyOf(selection, revision), { type: 'events', chunk, next: revision + 1 });
    return chunk!;
  }

  /** Clears the cache. Called when no watch is behind. */
  forget(): void {
    this.#kept.clear();
    this.#keptBytes = 0;
  }

  #read(selection: WatchSelection, from: number, before: Gathering | undefined): HistorySlice {
    const { start, end, filter } = selection;
    const skipped = before?.resumeAt ?? 0;
    const part = this.#feed.eventsSince(from as Revision, start, end, REVISIONS_PER_SLICE, skipped);
    if (part.type === 'compacted') {
      this.#drop(cacheKeyOf(selection, from));
      return { type: 'compacted', firstRevision: part.compactRevision + 1 };
    }
    this.#scanned += part.scanned;
    const revisions = selectEvents(part.events, selection);
    if (before !== undefined || part.resumeAt !== undefined) {
      const slice = gathered(before, revisions[0], wantsPrevious(filter), from, part.resumeAt);
      this.#keep(cacheKeyOf(selection, from), slice);
      return slice;
    }
    const chunks = splitChunks(revisions, wantsPrevious(filter), this.#sliceBytes);
    const slices = chunks.map((chunk, i): HistorySlice => {
      const isLast = i === chunks.length - 1;
      return { type: 'events', chunk, next: isLast ? part.next : chunk.through + 1 };
    });
    const [first = { type: 'events', chunk: undefined, next: part.next } as const] = slices;
    // Cache in reverse order: the oldest entries are evicted first, and the early slices are needed
    // next.
    for (let i = slices.length - 1; i > 0; i--) {
      const chunk = chunks[i - 1];
      if (chunk !== undefined) this.#keep(cacheKeyOf(selection, chunk.through + 1), slices[i]!);
    }
    this.#keep(cacheKeyOf(selection, from), first);
    return first;
  }

  #keep(cacheKey: string, slice: HistorySlice): void {
    this.#drop(cacheKey);
    this.#kept.set(cacheKey, slice);
    this.#keptBytes += bytesOf(slice);
    for (const [oldest, kept] of this.#kept) {
      if (this.#kept.size <= MAX_KEPT_SLICES && this.#keptBytes <= this.#maxKeptBytes) return;
      // Never evict a slice that is partly read or encoded: that takes many event loop iterations,
      // and would have to start over.
      if (oldest !== cacheKey && !isInProgress(kept)) this.#drop(oldest);
    }
  }

  #drop(cacheKey: string): void {
    const slice = this.#kept.get(cacheKey);
    if (slice === undefined) return;
    this.#kept.delete(cacheKey);
    this.#keptBytes -= bytesOf(slice);
  }
}

/**
 * Appends one part of a large revision to the events read so far. After the last part, returns a
 * finished slice with the whole revision.
 */
function gathered(
  before: Gathering | undefined,
  part: RevisionEvents | undefined,
  withPrevious: boolean,
  revision: number,
  resumeAt: number | undefined,
): HistorySlice {
  const events = before?.events ?? [];
  for (const event of part?.events ?? []) events.push(event);
  const bytes = (before?.bytes ?? 0) + (part === undefined ? 0 : revisionBytes(part, withPrevious));
  if (resumeAt !== undefined) return { type: 'gathering', events, bytes, resumeAt };
  const whole = [{ revision: revision as Revision, events }];
  const chunk = events.length === 0 ? undefined : chunkOf(whole, withPrevious, bytes);
  return { type: 'events', chunk, next: revision + 1 };
}

function isInProgress(slice: HistorySlice): boolean {
  if (slice.type === 'gathering') return true;
  return slice.type === 'events' && slice.chunk?.encoding !== undefined;
}

function bytesOf(slice: HistorySlice): number {
  return slice.type === 'events' ? (slice.chunk?.bytes ?? 0) : 0;
}

/** Returns the cache key of the history slice for this range and filter that starts at `from`. */
function cacheKeyOf({ start, end, filter }: WatchSelection, from: number): string {
  const range = end === undefined ? start : `${start.length}-${start}${end}`;
  return `${from}/${filter}${end === undefined ? '-' : '+'}${range}`;
}
