/** etcd's Watch service: one stream carries many watches. */
import type { Draft, Message } from '../api/index.ts';
import type { Client } from '../node/index.ts';
import { stream, type Service, type StreamReceiver, type StreamSink } from '../services/index.ts';
import { KeyWatch, type WatchOwner } from './key-watch.ts';

/** How often idle watches with `progress_notify` receive the latest revision. */
const PROGRESS_MS = 5_000;
/** The watch id in responses that concern the whole stream. */
const ALL = -1n;

export const WATCH: Service = {
  Watch: stream('WatchRequest', 'WatchResponse', (client, sink) => new Watches(client, sink)),
};

class Watches implements StreamReceiver<Message<'WatchRequest'>>, WatchOwner {
  readonly client: Client;
  readonly sink: StreamSink<Draft<'WatchResponse'>>;
  readonly #watches = new Map<bigint, KeyWatch>();
  #nextId = 0n;
  /**
   * The number of the client's progress requests that have no response yet. A response must report
   * at least the revision `#wanted`.
   */
  #requests = 0;
  #wanted = 0;
  #cancelTimer: (() => void) | undefined = undefined;

  constructor(client: Client, sink: StreamSink<Draft<'WatchResponse'>>) {
    this.client = client;
    this.sink = sink;
  }

  message(request: Message<'WatchRequest'>): Promise<void> | void {
    const { create_request: create, cancel_request: cancel, progress_request: progress } = request;
    if (create !== undefined) return this.#create(create);
    if (cancel !== undefined) return this.#cancel(cancel.watch_id);
    if (progress !== undefined) this.#askProgress();
  }

  /** A no-op: a client that has stopped sending requests still receives events. */
  halfClosed(): void {}

  closed(): void {
    this.#cancelTimer?.();
    for (const watch of this.#watches.values()) watch.cancel();
    this.#watches.clear();
  }

  advanced(): void {
    this.#sendProgress();
  }

  ended(id: bigint): void {
    this.#watches.delete(id);
    this.#sendProgress();
  }

  /** Resolves once the watch has begun or was rejected, so that responses keep their order. */
  async #create(request: Message<'WatchCreateRequest'>): Promise<void> {
    const isChosen = request.watch_id !== 0n;
    const id = isChosen ? request.watch_id : this.#freeId();
    if (this.#watches.has(id)) {
      return this.#reject('mvcc: duplicate watch ID provided on the WatchStream');
    }
    const watch = KeyWatch.of(this, id, request);
    if (watch === undefined) return this.#reject('mvcc: watcher range is empty');
    this.#watches.set(id, watch);
    if (!isChosen) this.#nextId++;
    if (request.progress_notify) this.#cancelTimer ??= this.#scheduleProgress();
    await watch.begin();
  }

  /** Returns the next free id, without reserving it. */
  #freeId(): bigint {
    while (this.#watches.has(this.#nextId)) this.#nextId++;
    return this.#nextId;
  }

  #reject(reason: string): void {
    this.sink.send({
      header: this.client.headers.at(),
      watch_id: ALL,
      created: true,
      canceled: true,
      cancel_reason: reason,
    });
  }

  #cancel(id: bigint): void {
    const watch = this.#watches.get(id);
    if (watch === undefined) return;
    watch.cancel();
    this.sink.send({ header: this.client.headers.at(), watch_id: id, canceled: true });
    this.ended(id);
  }

  #askProgress(): void {
    this.#requests += 1;
    this.#wanted = Math.max(this.#wanted, this.client.node.revision());
    this.#sendProgress();
  }

  /**
   * Responds to pending progress requests once all watches have caught up with the furthest one. A
   * client takes the revision as its position in every watch, so no watch may have received later
   * events, or start later.
   */
  #sendProgress(): void {
    if (this.#requests === 0) return;
    const watches = [...this.#watches.values()];
    const ahead = watches.reduce(
      (max, { reportedUpTo }) => Math.max(max, reportedUpTo),
      this.#wanted,
    );
    if (ahead > this.client.node.revision()) {
      // One watch starts at a revision that this node has not reached. Wait for that watch's next
      // progress notification, which shows that the node has caught up.
      watches.find(({ reportedUpTo }) => reportedUpTo === ahead)?.askProgress(ahead + 1);
      return;
    }
    const behind = watches.filter(({ sentUpTo }) => sentUpTo < ahead);
    for (const watch of behind) watch.askProgress(ahead);
    if (behind.length > 0) return;
    for (; this.#requests > 0; this.#requests--) {
      this.sink.send({ header: this.client.headers.at(ahead), watch_id: ALL });
    }
  }

  #scheduleProgress(): () => void {
    return this.client.environment.setTimer(PROGRESS_MS, () => {
      const revision = this.client.node.revision();
      for (const watch of this.#watches.values()) watch.markIfQuiet(revision);
      this.#cancelTimer = this.#scheduleProgress();
    });
  }
}
