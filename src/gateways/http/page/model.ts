/** The page's state: the chosen view, the latest responses, and whether the node still responds. */
import { addressOf, readAddress, type Route, type Tab } from './address.ts';
import type {
  ChangeView,
  ChangesView,
  ClusterView,
  LocksView,
  LockView,
  PulsePoint,
  PulseView,
  TimelineView,
} from './data.ts';
import { ask, DENIED_MS, NoResponse, Rejection } from './server.ts';

const PULSE_MS = 10 * 60_000;
/** The maximum number of contended locks that are checked for holders that may be dead. */
const MAX_QUEUES = 100;
/** The upper limit of the polling backoff after a slow request. */
const MAX_PAUSE_MS = 10_000;
/** The maximum number of changes shown beside the list. */
const MAX_CHANGES = 30;

export class Model {
  route: Route = readAddress(location.hash);
  cluster: ClusterView | undefined;
  points: readonly PulsePoint[] = [];
  timeline: TimelineView | undefined;
  /** Locks that sessions wait for now. */
  queues: readonly LockView[] = [];
  changes: readonly ChangeView[] = [];
  /** Why the user may not see the changes; '' otherwise. */
  deniedChanges = '';
  /** When the node last responded, by this computer's clock; undefined if never. */
  respondedAt: number | undefined;
  /** Whether the last request got no response. */
  isUnreachable = false;
  /**
   * The error with which the node rejected the request for the cluster's status; undefined if that
   * request succeeded.
   */
  #rejected: Rejection | undefined;
  #aheadMs = 0;
  readonly #askQueues = withDenialBackoff(queuesOf);
  readonly #askChanges = withDenialBackoff((at: number | undefined) =>
    ask<ChangesView>('changes', { at, limit: MAX_CHANGES }),
  );
  readonly #listeners: ((before: Route) => void)[] = [];
  readonly #writeListeners: (() => void)[] = [];
  #onChanged = (): void => undefined;

  constructor() {
    addEventListener('hashchange', () => this.#setRoute(readAddress(location.hash)));
  }

  /**
   * The message with which the node rejected the request for the cluster's status; otherwise ''.
   */
  get rejection(): string {
    return this.#rejected?.message ?? '';
  }

  /** Whether the node requires a login before it shows the cluster. */
  get needsLogin(): boolean {
    return this.#rejected?.isGuest === true;
  }

  /** The current time by the node's clock, in ms since 1970. */
  get now(): number {
    return Date.now() + this.#aheadMs;
  }

  /** Calls `listener` after each change of the chosen view. */
  onRoute(listener: (before: Route) => void): void {
    this.#listeners.push(listener);
  }

  /** Sets the listener that `changed` calls. The details panel uses it for an immediate redraw. */
  onChanged(listener: () => void): void {
    this.#onChanged = listener;
  }

  changed(): void {
    this.#onChanged();
  }

  /** Calls `listener` after each write of this page, whatever its outcome. */
  onWritten(listener: () => void): void {
    this.#writeListeners.push(listener);
  }

  written(): void {
    for (const listener of this.#writeListeners) listener();
  }

  /**
   * Changes the view. A `step` adds an entry to the browser's history, and a `slide` replaces it.
   */
  go(change: Partial<Route>, how: 'step' | 'slide' = 'step'): void {
    const route = { ...this.route, ...change };
    const address = addressOf(route);
    if (address === addressOf(this.route)) return;
    if (how === 'step') history.pushState(null, '', address);
    else history.replaceState(null, '', address);
    this.#setRoute(route);
  }

  /** Switches to a tab, and clears the search and the selection. */
  openTab(tab: Tab): void {
    this.go({ tab, chosen: undefined, search: '' });
  }

  #setRoute(route: Route): void {
    const before = this.route;
    this.route = route;
    for (const listener of this.#listeners) listener(before);
  }

  /** Fetches the nodes' status and metrics, which change all the time. */
  async followCluster(): Promise<void> {
    this.#rejected = await this.#watched(async () => {
      const after = this.points.at(-1)?.at;
      const [cluster, pulse] = await Promise.all([
        ask<ClusterView>('cluster'),
        ask<PulseView>('pulse', { after }),
      ]);
      this.#aheadMs = cluster.now - Date.now();
      this.cluster = cluster;
      const isNew = (point: PulsePoint): boolean => after === undefined || point.at > after;
      this.points = [...this.points, ...pulse.points.filter(isNew)].filter(
        ({ at }) => at > pulse.now - PULSE_MS,
      );
    });
  }

  async followRegistry(): Promise<void> {
    const rejected = await this.#watched(async () => {
      this.timeline = await ask<TimelineView>('timeline');
      // Finding contended locks scans all locks, so skip it if no session waits.
      const isWaited = this.points.at(-1)?.locksWaiting !== 0;
      this.queues = isWaited ? await this.#askQueues() : [];
    });
    if (rejected?.isDenied === true) this.queues = [];
  }

  async followChanges(): Promise<void> {
    const rejected = await this.#watched(async () => {
      const { at } = this.route;
      const { changes } = await this.#askChanges(at);
      if (at === this.route.at) this.changes = changes.slice(0, MAX_CHANGES);
    });
    this.deniedChanges = rejected?.isDenied === true ? rejected.message : '';
    if (this.deniedChanges !== '') this.changes = [];
  }

  /**
   * Runs `work`, and records whether the node responded. Returns its rejection, if there was one.
   */
  async #watched(work: () => Promise<void>): Promise<Rejection | undefined> {
    let rejection: Rejection | undefined;
    try {
      await work();
    } catch (error) {
      if (error instanceof NoResponse) {
        this.isUnreachable = true;
        return undefined;
      }
      if (!(error instanceof Rejection)) throw error;
      rejection = error;
    }
    this.isUnreachable = false;
    this.respondedAt = Date.now();
    return rejection;
  }
}

/**
 * Wraps `work` to back off after a permission error, since the node logs each denial. During the
 * backoff the wrapper throws the cached error.
 */
function withDenialBackoff<Args extends readonly unknown[], T>(
  work: (...args: Args) => Promise<T>,
): (...args: Args) => Promise<T> {
  let waitsUntil = 0;
  let denied: Rejection | undefined;
  return async (...args) => {
    if (denied !== undefined && Date.now() < waitsUntil) throw denied;
    denied = undefined;
    try {
      return await work(...args);
    } catch (error) {
      if (error instanceof Rejection && error.isDenied) {
        denied = error;
        waitsUntil = Date.now() + DENIED_MS;
      }
      throw error;
    }
  };
}

/** Fetches the first locks that have waiters. A page may be empty although more follow. */
async function queuesOf(): Promise<readonly LockView[]> {
  const queues: LockView[] = [];
  let after: string | undefined;
  do {
    const page: LocksView = await ask('locks', { waited: 1, after, limit: MAX_QUEUES });
    queues.push(...page.locks);
    after = page.next;
  } while (after !== undefined && queues.length < MAX_QUEUES);
  return queues;
}

/**
 * Polls `work` while the page is visible, with a pause after each call. After slow calls the pause
 * is longer, to relieve a busy node. Returns a function that calls `work` at once.
 */
export function repeat(work: () => Promise<void>, pauseMs: () => number): () => void {
  let timer = 0;
  let isBusy = false;
  let isWanted = false;
  const run = async (): Promise<void> => {
    isWanted = isBusy;
    if (isBusy) return;
    isBusy = true;
    clearTimeout(timer);
    const startedAt = Date.now();
    try {
      await work();
    } finally {
      isBusy = false;
      const slowMs = Math.min(MAX_PAUSE_MS, 4 * (Date.now() - startedAt));
      timer = setTimeout(start, isWanted ? 0 : Math.max(pauseMs(), slowMs));
    }
  };
  const start = (): void => {
    if (!document.hidden) void run();
  };
  document.addEventListener('visibilitychange', start);
  start();
  return start;
}
