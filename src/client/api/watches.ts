import type { Key } from './common.ts';
import type { ReadOptions, RegistryRecord } from './keys.ts';

/**
 * Why a key changed: a request, its TTL expired, its session ended, or an operator broke the lock.
 */
export type WatchCause = 'request' | 'expired' | 'sessionEnded' | 'broken';

/**
 * Options of `watch`. `key`, `prefix`, or `start` and `end` select the keys; without any of them
 * all keys are watched.
 */
export interface WatchOptions {
  readonly key?: Key;
  readonly prefix?: Key;
  /** First key of the range, inclusive. */
  readonly start?: Key;
  /** End of the range, exclusive; it must be after `start`. */
  readonly end?: Key;
  /**
   * First revision to include. By default the watch begins with the next one, and the client's
   * later writes wait until it has started.
   */
  readonly from?: number;
  /** Only puts, or only deletes. The server filters, so other events are not sent. */
  readonly events?: 'put' | 'delete';
  /** Only changes with one of these causes. */
  readonly causes?: readonly WatchCause[];
  /**
   * Whether events include the record before the change; true by default. With `false` the server
   * sends about half as many bytes for keys that change often.
   */
  readonly previous?: boolean;
  /** Whether the watch also yields progress marks: see `WatchProgressOptions`. */
  readonly progress?: false;
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal;
}
/** Options of a watch that also yields progress marks. */
export interface WatchProgressOptions extends Omit<WatchOptions, 'progress'> {
  /**
   * Also yield progress marks, `{ type: 'progress', revision }`, like etcd's progress
   * notifications. A mark means that all events up to its revision were delivered, so a watch
   * resumed after it needs no older history. A mark is sent after
   * `serviceLimits.watchMarkRevisions` revisions without an event (10,000 by default), earlier if
   * the history is about to be compacted, and when `Watch.progress` waits for a revision that no
   * event has reached.
   */
  readonly progress: true;
}
/** A change of a key. */
export interface WatchEvent {
  readonly type: 'put' | 'delete';
  readonly revision: number;
  readonly key: string;
  /**
   * The record after the change. For a delete its value is empty, and it has the revision and time
   * of the deletion.
   */
  readonly record: RegistryRecord;
  /**
   * The record before the change. Undefined for a new key, when the history no longer contains it,
   * when the revision is too large to send with it, and with the option `previous: false`.
   */
  readonly previous: RegistryRecord | undefined;
  readonly cause: WatchCause;
  /**
   * Whether this is its revision's last event. If so, resuming at `revision + 1` misses nothing.
   */
  readonly last: boolean;
}
/**
 * A progress mark: all changes up to this revision were delivered. A watch that resumes at
 * `revision + 1` misses nothing.
 */
export interface WatchProgress {
  readonly type: 'progress';
  readonly revision: number;
}
/**
 * The events of a watch, in order, without gaps or repeats, also across reconnects and leader
 * changes. Throws `compacted` if the history no longer reaches back to the next revision, and
 * `overrun` if a revision is too large to send. Both errors carry `resumeFrom`, the revision at
 * which to restart. Throws `closed` when the registry is closed.
 */
export interface Watch<Item = WatchEvent> extends AsyncIterable<Item>, AsyncDisposable {
  /**
   * Resolves once the server has registered the watch: it will deliver all changes committed after
   * that. Await it before another client writes.
   */
  readonly started: Promise<{ readonly revision: number }>;
  /**
   * Waits until the watch has caught up with the cluster's latest revision, and resolves to that
   * revision or a later one. The watch has caught up once the consumer has received all changes up
   * to it and has requested the next item, so the call only resolves while the watch is being
   * consumed. It covers every write acknowledged before the call, unless `consistency` says
   * otherwise. Rejects with `timeout`, or with the error that ended the watch.
   *
   * @example
   * const revision = await watch.progress();
   */
  progress(options?: ReadOptions): Promise<number>;
  close(): Promise<void>;
}
