/**
 * Sends every change of a range to its watches: in order, once, and whole revisions at a time.
 *
 * A watcher is *live* (it receives each applied batch at once) or *behind* (it reads the registry's
 * history, slice by slice). Nothing is buffered for a watcher, except for a revision with very many
 * changes while it is read. A live watcher that cannot take an event now falls behind, and is live
 * again once history has brought it to the latest revision. So a slow watcher costs no memory, and
 * gets `compacted` when the history it needs is gone. The hub only remembers `next`, the first
 * revision still to be sent.
 */
import type { LargeRevision, RevisionEvents, Rights } from '../../registry/index.ts';
import { DroppedMachines } from './dropped-machines.ts';
import { wantsPrevious, type WatchSelection } from './event-filter.ts';
import { splitChunks, encodeChunk, type EventChunk } from './event-chunks.ts';
import { GatheredChanges, type GroupEvents } from './gathered-changes.ts';
import { HistoryReader, type WatchSource } from './history-reader.ts';
import { LiveWatches, type WatchGroup } from './live-watches.ts';
import { markOf, mayBeSent, type WatchEnd, type Watcher, type WatchTarget } from './watcher.ts';

interface GatheredRevision extends LargeRevision {
  readonly gathered: GatheredChanges;
}

export interface WatchHubOptions {
  /** Runs a callback later, after other work. */
  readonly defer: (callback: () => void) => void;
  /** The flow control window: the most unacknowledged bytes per watch. */
  readonly windowBytes: number;
  /** Approximate bytes of one message, and of one step through history. */
  readonly sliceBytes: number;
  /** The longest payload of a message. */
  readonly maxPayloadBytes: number;
  /** The number of revisions between progress notifications (marks) to watches without events. */
  readonly markEveryRevisions: number;
}

/** The byte budget for catching up from history per event loop iteration, in `sliceBytes`. */
const SLICES_PER_ITERATION = 4;
/** Each read of history costs at least this much of an iteration's byte budget for catching up. */
const MIN_STEP_BYTES = 4096;
/** Each change that a history read scans costs this much of the byte budget for catching up. */
const SCAN_COST_BYTES = 16;
/** Cost charged for a step that only prepares part of a large revision and sends nothing. */
const ENCODING_COST_BYTES = 128 * 1024;
/** The size limit of the history cache for watchers that are behind, in `sliceBytes`. */
const KEPT_SLICES = 32;
/** The most events of a large revision sent to a group at once. More are read from history. */
const EVENTS_AT_ONCE = 1024;

export class WatchHub {
  readonly #view: WatchSource['view'];
  readonly #feed: WatchSource['feed'];
  readonly #history: HistoryReader;
  readonly #options: WatchHubOptions;
  readonly #live = new LiveWatches();
  readonly #dropped: DroppedMachines;
  readonly #watchers = new Set<Watcher>();
  /** A round-robin queue of the watchers that are behind and can take an event now. */
  readonly #queue = new Set<Watcher>();
  /** The last revision that was dispatched to live watchers. */
  #revision: number;
  /** The revision of the last progress notification (mark) sent to watches without events. */
  #marked: number;
  /** The compaction revision when the last progress notification (`#marked`) was sent. */
  #compactedAtMark: number;
  /** Watchers that asked for a mark and have not received it. */
  readonly #pendingMarks = new Set<Watcher>();
  /** The large revision that is being dispatched in parts, with the events read so far. */
  #large: GatheredRevision | undefined;
  #catchUpScheduled = false;
  /** The permissions against which all watches were last authorized. */
  #rights: Rights;

  constructor({ view, feed }: WatchSource, options: WatchHubOptions) {
    this.#view = view;
    this.#feed = feed;
    this.#history = new HistoryReader(feed, options.sliceBytes, KEPT_SLICES * options.sliceBytes);
    this.#options = options;
    this.#dropped = new DroppedMachines(view);
    this.#rights = view.rights;
    this.#revision = view.revision;
    this.#marked = view.revision;
    this.#compactedAtMark = view.compactRevision;
  }

  /**
   * Starts a watch at revision `from`, or at the next revision for 0. The client receives
   * `watchStarted`, or the end of the watch if `from` is compacted. The caller has checked that the
   * client may read the range; `isAllowed` is called again when permissions change.
   */
  open(
    id: number,
    selection: WatchSelection,
    from: number,
    target: WatchTarget,
    isAllowed: () => boolean = () => true,
  ): Watcher {
    const watcher = this.#newWatcher(id, selection, from, target, isAllowed);
    const { next } = watcher;
    const firstRevision =
      next > this.#view.revision ? undefined : this.#history.compactedBeyond(next);
    if (firstRevision !== undefined) {
      this.#endCompacted(watcher, firstRevision);
      return watcher;
    }
    target.send({ type: 'watchStarted', id, revision: next - 1 });
    if (watcher.state === 'blocked') this.#proceed(watcher);
    return watcher;
  }

  #newWatcher(
    id: number,
    selection: WatchSelection,
    from: number,
    target: WatchTarget,
    isAllowed: () => boolean,
  ): Watcher {
    const { start, end, filter } = selection;
    const watcher: Watcher = {
      id,
      start,
      end,
      filter,
      target,
      isAllowed,
      rights: this.#view.rights,
      next: from === 0 ? this.#view.revision + 1 : from,
      credit: this.#options.windowBytes,
      state: 'blocked',
      markWanted: 0,
    };
    this.#watchers.add(watcher);
    return watcher;
  }

  /** The number of open watches. */
  get size(): number {
    return this.#watchers.size;
  }

  /** Sends a mark (progress notification) once all events up to `revision` have been sent. */
  markAt(watcher: Watcher, revision: number): void {
    if (watcher.state === 'ended') return;
    watcher.markWanted = Math.max(watcher.markWanted, revision, 1);
    this.#pendingMarks.add(watcher);
    this.#sendPendingMark(watcher);
  }

  /** Grants flow control credit for bytes that the client has read. */
  credit(watcher: Watcher, bytes: number): void {
    watcher.credit = Math.min(watcher.credit + bytes, this.#options.windowBytes);
    this.wake(watcher);
  }

  /** Resumes a watcher whose client may be writable again. */
  wake(watcher: Watcher): void {
    if (watcher.state === 'blocked') this.#proceed(watcher);
    else if (watcher.markWanted > 0) this.#sendPendingMark(watcher);
  }

  /** Ends a watch with `stopped`, as when its client cancels it. Does nothing if it has ended. */
  close(watcher: Watcher): void {
    if (watcher.state === 'ended') return;
    this.#end(watcher, 'stopped', 'the watch was cancelled');
  }

  /** Removes a watcher without notifying its client. */
  drop(watcher: Watcher): void {
    this.#detach(watcher);
    watcher.state = 'ended';
    this.#watchers.delete(watcher);
    this.#pendingMarks.delete(watcher);
  }

  /** Ends every watch because the node stops serving, and reports the revision to resume from. */
  stop(why = 'the node is stopping'): void {
    for (const watcher of this.#watchers) {
      this.#end(watcher, 'stopped', `${why}; resume the watch at another node`);
    }
  }

  /**
   * Sends live watchers the changes applied since the last call. Repeat it while `isBehind` is
   * true: a call returns early at a revision with many changes.
   */
  dispatch(): void {
    if (this.#rights !== this.#view.rights) this.#reauthorizeAll();
    if (this.#live.isEmpty && this.#large === undefined) {
      this.#feed.skipEvents();
      this.#advanceTo(this.#view.revision);
      return;
    }
    this.#large ??= this.#takeLarge();
    if (this.#large !== undefined) {
      this.#dispatchPart(this.#large);
      return;
    }
    const applied = this.#feed.takeEvents();
    const first = this.#revision + 1;
    const whole = (applied[0]?.revision ?? this.#view.revision + 1) === first;
    if (!whole) this.#feed.skipEvents();
    const last = whole ? first + applied.length - 1 : this.#view.revision;
    if (last >= first) {
      if (whole) this.#dispatchBatch(applied, first, last);
      else this.#jumped(first, last);
    }
    // Advance only after the dispatch, or a watch cancelled in it would resume past unsent events.
    this.#advanceTo(last);
  }

  #takeLarge(): GatheredRevision | undefined {
    const large = this.#feed.takeLarge();
    return large && { ...large, gathered: new GatheredChanges() };
  }

  /** Reads a part of a large revision, or sends some watches their gathered events. */
  #dispatchPart({ revision, parts, gathered, end }: GatheredRevision): void {
    if (!this.#live.isEmpty) {
      const part = parts.next();
      if (part.done !== true) {
        gathered.addPart(part.value, this.#live);
        return;
      }
      if (this.#sendGathered(gathered)) return;
    }
    end();
    this.#large = undefined;
    this.#advanceTo(revision);
  }

  /** Sends the next groups their events of a large revision. Returns false if none were left. */
  #sendGathered(gathered: GatheredChanges): boolean {
    let sent = 0;
    while (sent < EVENTS_AT_ONCE) {
      const changes = gathered.take();
      if (changes === undefined) return sent > 0;
      const { group, revision, events } = changes;
      sent += events.length;
      if (events.length > EVENTS_AT_ONCE) this.#sendInSteps(changes);
      else this.#deliver(group, [{ revision, events }], revision, revision);
    }
    return true;
  }

  /**
   * Makes a group's watchers read a large revision from history, in steps. This covers only those
   * that were live before its first part was read, since `events` is complete only for them.
   */
  #sendInSteps({ group, selection, revision, events }: GroupEvents): void {
    const behind = [...group.watchers].filter(({ next }) => next <= revision);
    for (const watcher of behind) this.#fallBehind(watcher, revision);
    if (!behind.some(({ state }) => state === 'queued')) return;
    // Start encoding now: that pins the slice in the cache, even if the revision is compacted.
    const chunk = this.#history.keepChanges(selection, { revision, events });
    encodeChunk(chunk, this.#options.maxPayloadBytes);
  }

  /** Whether there are changes that live watchers were not sent yet. */
  get isBehind(): boolean {
    return this.#revision < this.#view.revision;
  }

  #advanceTo(revision: number): void {
    this.#revision = revision;
    for (const watcher of this.#pendingMarks) this.#sendPendingMark(watcher);
    if (this.isBehind || !this.#dropped.hasNewDrops()) return;
    for (const watcher of this.#watchers) if (watcher.state === 'live') this.#mayWait(watcher);
  }

  /** Ends a caught-up watch if its state machine was dropped. Returns whether it stays open. */
  #mayWait(watcher: Watcher): boolean {
    const why = this.#dropped.endOf(watcher);
    if (why !== undefined) this.#end(watcher, 'no-such-machine', why);
    return why === undefined;
  }

  /** Makes live watchers read `first` to `last` from history: a snapshot restore skipped them. */
  #jumped(first: number, last: number): void {
    for (const group of this.#live.groups()) {
      for (const watcher of group.watchers) {
        if (watcher.next <= last) this.#fallBehind(watcher, first);
      }
    }
  }

  #dispatchBatch(applied: readonly RevisionEvents[], first: number, last: number): void {
    const notified = new Set<WatchGroup>();
    for (const { group, revisions } of this.#live.select(applied)) {
      notified.add(group);
      this.#deliver(group, revisions, first, last);
    }
    this.#markProgress(first, last, notified);
  }

  /** Sends the changes of revisions `first` to `last` to all watchers of the group. */
  #deliver(
    group: WatchGroup,
    revisions: readonly RevisionEvents[],
    first: number,
    last: number,
  ): void {
    const chunks = splitChunks(revisions, wantsPrevious(group.filter), this.#options.sliceBytes);
    for (const watcher of group.watchers) {
      if (watcher.next > last) continue;
      if (watcher.next > first) this.#fallBehind(watcher, watcher.next);
      else this.#sendChunks(watcher, chunks, first);
    }
  }

  #sendChunks(watcher: Watcher, chunks: readonly EventChunk[], first: number): void {
    let next = first;
    for (const chunk of chunks) {
      if (!mayBeSent(watcher)) {
        this.#fallBehind(watcher, next);
        return;
      }
      while (!encodeChunk(chunk, this.#options.maxPayloadBytes));
      if (!this.#sendChunk(watcher, chunk)) return;
      next = chunk.through + 1;
      watcher.next = next;
    }
  }

  /** Sends an encoded chunk. Returns false if the watch ended during the call. */
  #sendChunk(watcher: Watcher, chunk: EventChunk): boolean {
    const { payload } = chunk;
    if (payload === undefined) {
      watcher.next = chunk.through + 1;
      const limit = this.#options.maxPayloadBytes;
      const message = `revision ${chunk.through} has more changes than fit in ${limit} bytes`;
      this.#end(watcher, 'overrun', `${message}; read the range again and watch from there`);
      return false;
    }
    this.#send(watcher, payload);
    return watcher.state !== 'ended';
  }

  /** Sends a progress notification. Returns false if the watch ended during the call. */
  #sendMark(watcher: Watcher, revision: number): boolean {
    this.#send(watcher, markOf(revision));
    return watcher.state !== 'ended';
  }

  /**
   * Ends watches whose clients may no longer read the range, even idle ones. `#send` checks too,
   * since watches that are behind keep reading history while a long command is unfinished.
   */
  #reauthorizeAll(): void {
    this.#rights = this.#view.rights;
    for (const watcher of this.#watchers) this.#ensureAuthorized(watcher);
  }

  /** Reauthorizes a watch if permissions have changed. Returns false if that ended the watch. */
  #ensureAuthorized(watcher: Watcher): boolean {
    const { rights } = this.#view;
    if (watcher.rights === rights) return true;
    watcher.rights = rights;
    return this.#authorize(watcher);
  }

  /** Ends watches that lost access without a permission change, as when a login expires. */
  reauthorize(): void {
    for (const watcher of this.#watchers) this.#authorize(watcher);
  }

  #authorize(watcher: Watcher): boolean {
    if (watcher.isAllowed()) return true;
    this.#end(watcher, 'stopped', 'the client may no longer read the watched range: ask an admin');
    return false;
  }

  #send(watcher: Watcher, payload: Uint8Array): void {
    if (!this.#ensureAuthorized(watcher)) return;
    watcher.credit -= payload.length;
    watcher.target.send({ type: 'watchEvents', id: watcher.id, payload });
  }

  #markProgress(first: number, last: number, notified: ReadonlySet<WatchGroup>): void {
    if (!this.#markIsDue(first, last)) return;
    this.#marked = last;
    this.#compactedAtMark = this.#view.compactRevision;
    const mark = markOf(last);
    for (const group of this.#live.groups()) {
      if (notified.has(group)) continue;
      for (const watcher of group.watchers) {
        if (watcher.next <= first && mayBeSent(watcher)) this.#send(watcher, mark);
      }
    }
  }

  /**
   * Whether a progress notification is due: every `markEveryRevisions`, and also when half of the
   * history up to the last one has since been compacted, as age and size limit history too.
   */
  #markIsDue(first: number, last: number): boolean {
    const every = this.#options.markEveryRevisions;
    if (Math.floor(last / every) !== Math.floor((first - 1) / every)) return true;
    return 2 * this.#view.compactRevision > this.#compactedAtMark + this.#marked;
  }

  /** Moves a watcher from live to history, beginning at `next`. */
  #fallBehind(watcher: Watcher, next: number): void {
    this.#detach(watcher);
    watcher.next = Math.max(watcher.next, next);
    watcher.state = 'blocked';
    this.#proceed(watcher);
  }

  /** Makes a blocked watcher live if it has caught up, or queues it if its client can read. */
  #proceed(watcher: Watcher): void {
    if (watcher.next > this.#view.revision) this.#goLive(watcher);
    else if (mayBeSent(watcher)) this.#enqueue(watcher);
  }

  #goLive(watcher: Watcher): void {
    if (!this.#mayWait(watcher)) return;
    watcher.state = 'live';
    this.#live.addWatcher(watcher);
    if (watcher.markWanted > 0) this.#sendPendingMark(watcher);
  }

  /** Sends a requested mark, but only to a live watcher: one that is behind may lack events. */
  #sendPendingMark(watcher: Watcher): void {
    const reached = Math.max(this.#revision, watcher.next - 1);
    if (watcher.state !== 'live' || reached < watcher.markWanted || !mayBeSent(watcher)) return;
    watcher.markWanted = 0;
    this.#pendingMarks.delete(watcher);
    this.#sendMark(watcher, reached);
  }

  #enqueue(watcher: Watcher): void {
    watcher.state = 'queued';
    this.#queue.add(watcher);
    if (this.#catchUpScheduled) return;
    this.#catchUpScheduled = true;
    this.#options.defer(() => this.#catchUp());
  }

  /** Sends history round-robin, one slice per watcher, within this iteration's budget. */
  #catchUp(): void {
    this.#catchUpScheduled = false;
    let budget = this.#options.sliceBytes * SLICES_PER_ITERATION;
    for (const watcher of this.#queue) {
      if (budget <= 0) break;
      this.#queue.delete(watcher);
      watcher.state = 'blocked';
      if (!mayBeSent(watcher)) continue;
      const cost = this.#step(watcher) + this.#history.takeScanned() * SCAN_COST_BYTES;
      budget -= Math.max(cost, MIN_STEP_BYTES);
    }
    if (this.#queue.size === 0) this.#history.forget();
    if (this.#queue.size === 0 || this.#catchUpScheduled) return;
    this.#catchUpScheduled = true;
    this.#options.defer(() => this.#catchUp());
  }

  /** Sends a watcher its next slice of history. Returns the cost in bytes, excluding the scan. */
  #step(watcher: Watcher): number {
    // An in-process client grants credit during `send`; `stepping` keeps it from being requeued.
    watcher.state = 'stepping';
    const slice = this.#history.read(watcher, watcher.next);
    if (slice.type === 'compacted') {
      this.#endCompacted(watcher, slice.firstRevision);
      return 0;
    }
    const { maxPayloadBytes } = this.#options;
    if (slice.type === 'gathering' || (slice.chunk && !encodeChunk(slice.chunk, maxPayloadBytes))) {
      watcher.state = 'blocked';
      this.#proceed(watcher);
      return ENCODING_COST_BYTES;
    }
    if (slice.chunk !== undefined && !this.#sendChunk(watcher, slice.chunk)) return 0;
    if (slice.chunk === undefined && !this.#sendMark(watcher, slice.next - 1)) return 0;
    watcher.next = slice.next;
    watcher.state = 'blocked';
    this.#proceed(watcher);
    return slice.chunk?.payload?.length ?? 0;
  }

  #endCompacted(watcher: Watcher, firstRevision: number): void {
    const wanted = watcher.next;
    watcher.next = firstRevision;
    const message = `revision ${wanted} is compacted; the oldest kept is ${firstRevision}`;
    this.#end(watcher, 'compacted', `${message}; read the range again and watch from there`);
  }

  #end(watcher: Watcher, code: WatchEnd, message: string): void {
    const wasLive = watcher.state === 'live';
    this.drop(watcher);
    const resumeFrom = wasLive ? Math.max(watcher.next, this.#revision + 1) : watcher.next;
    watcher.target.send({ type: 'watchEnded', id: watcher.id, code, resumeFrom, message });
  }

  #detach(watcher: Watcher): void {
    this.#queue.delete(watcher);
    if (watcher.state === 'live') this.#live.removeWatcher(watcher);
  }
}
