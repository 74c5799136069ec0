/** Watches held locks for a break, or for the end of their session on the cluster. */
import { HoldfastError } from '../../base/index.ts';
import { type Request, UNFILTERED } from '../../protocol/index.ts';
import { decodeEvents, queueKey, type QueueEntryRef } from '../../registry/schema/index.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { isTemporary } from '../calls/retry-with-backoff.ts';
import type { WatchAttachment, WatchResponse, WatchSubscriber } from '../link/link.ts';
import { Deadlines, type Expiring } from '../time/deadlines.ts';
import { pause, WaitEnd } from '../time/waiting.ts';
import { queryQueueEntry } from './lock-waiting.ts';

/** How long after a grant its watch starts, unless the signal is read. Short holds need none. */
const UNWATCHED_MS = 50;
/** The pause between two probes of the node, and the time in which it must pass one. */
const TRUST_MS = 9_000;
const PROBE_MS = 1_000;
/** How many locks take their turn to query the cluster after a probe that has passed. */
const SAMPLED = 16;
/** The pause between two queries for a held lock whose watch the node has no room for. */
const POLL_MS = 1_000;
const FILTER = { ...UNFILTERED, previous: false };
/** Ends a watch. No caller sees it, so one error serves all locks. */
const STOPPED = new HoldfastError('aborted', 'the lock is no longer watched');

/**
 * A partitioned node keeps its connections but delivers no events. All watches share a connection,
 * so one of them probes it for all. Only if that fails do all locks query the cluster.
 */
export class LossWatches {
  readonly calls: RegistryCalls;
  readonly unstarted: Deadlines<LossWatch>;
  readonly #started = new Set<LossWatch>();
  #cancelTimer: (() => void) | undefined = undefined;

  constructor(calls: RegistryCalls) {
    this.calls = calls;
    this.unstarted = new Deadlines(calls.environment);
  }

  add(watch: LossWatch): void {
    this.unstarted.delete(watch);
    if (this.#started.add(watch).size === 1) this.#probeLater();
  }

  delete(watch: LossWatch): void {
    this.unstarted.delete(watch);
    if (this.#started.delete(watch) && this.#started.size === 0) this.#cancelTimer?.();
  }

  #probeLater(): void {
    this.#cancelTimer = this.calls.environment.setTimer(TRUST_MS, () => this.#probe());
  }

  /** Checks that the watch which is furthest behind reaches the cluster's latest revision. */
  #probe(): void {
    const last = [...this.#started].reduce((a, b) => (b.revision < a.revision ? b : a));
    let latest = Infinity;
    this.calls.revision({ timeout: PROBE_MS }).then(
      (revision) => last.attachment?.progress((latest = revision)),
      () => undefined,
    );
    this.#cancelTimer = this.calls.environment.setTimer(PROBE_MS, () => {
      this.#probeLater();
      for (const [at, one] of [...this.#started].entries()) {
        if (at < SAMPLED && this.#started.delete(one)) this.#started.add(one);
        if (at < SAMPLED || last.revision < latest || one.phase === 'attaching') void one.query();
      }
    });
  }
}

export class LossWatch extends WaitEnd implements WatchSubscriber, Expiring {
  readonly place: QueueEntryRef;
  readonly wanted = true;
  readonly deadlineMs: number;
  slot = -1;
  phase: 'unstarted' | 'attaching' | 'attached' | 'querying' = 'unstarted';
  /** A revision at which the lock was held. */
  revision: number;
  attachment: WatchAttachment | undefined = undefined;
  readonly #all: LossWatches;
  readonly #lost: (error: unknown) => void;

  constructor(all: LossWatches, place: QueueEntryRef, at: number, lost: (error: unknown) => void) {
    super();
    this.place = place;
    this.revision = at;
    this.#all = all;
    this.#lost = lost;
    this.deadlineMs = all.calls.environment.now() + UNWATCHED_MS;
    all.unstarted.add(this);
  }

  /** Starts the watch. */
  expire(): void {
    if (this.phase !== 'unstarted') return;
    this.#all.add(this);
    this.#attach();
  }

  /** Stops the watch, and reports an error as the loss of the lock. */
  override end(error: unknown = STOPPED): void {
    if (this.error !== undefined) return;
    super.end(STOPPED);
    this.#all.delete(this);
    this.attachment?.close();
    if (error !== STOPPED) this.#lost(error);
  }

  request(id: number): Request {
    this.phase = 'attaching';
    const start = queueKey(this.place.name, this.place.session);
    const from = this.revision + 1;
    return { type: 'watch', id, start, end: `${start}\0`, filter: FILTER, isPlace: true, from };
  }

  response(response: WatchResponse): void {
    this.phase = 'attached';
    if (response.type === 'watchStarted') return;
    if (response.type !== 'watchEvents') return void this.query();
    for (const { revision, events } of decodeEvents(response.payload)) {
      if (revision <= this.revision) continue;
      if (events.length > 0) return void this.query();
      this.revision = revision;
    }
    this.attachment?.credit(response.payload.length);
  }

  detached(): void {
    this.phase = 'attaching';
  }

  ended(error: HoldfastError): void {
    if (isTemporary(error)) void this.query(POLL_MS);
    else if (error.code === 'compacted' || error.code === 'overrun') void this.query();
    else this.end(error);
  }

  /** Asks the cluster whether the lock is held, and watches it again from then on. */
  async query(afterMs = 0): Promise<void> {
    if (this.phase === 'querying') return;
    this.phase = 'querying';
    this.attachment?.close();
    const { calls } = this.#all;
    try {
      if (afterMs > 0) await pause(afterMs, calls.environment, this.signal);
      if (this.error !== undefined) return;
      this.revision = (await queryQueueEntry(calls, this.place, this)).revision;
      if (this.error === undefined) this.#attach();
    } catch (error) {
      this.end(error);
    }
  }

  #attach(): void {
    this.phase = 'attaching';
    try {
      this.attachment = this.#all.calls.link.watch(this);
    } catch (error) {
      this.end(error);
    }
  }
}
