/** Opens the same watches on etcd and on a node, and checks that they get the same events. */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { Draft, Message } from '../../../../src/gateways/etcd/api/index.ts';
import type { EtcdClient, EtcdStream } from '../../support/client.ts';

const PATIENCE_MS = 10_000;
const POLL_MS = 2;
/** More would only make each write slower. */
const MAX_OPEN = 6;
/** etcd syncs watches that begin in the past at this interval, so the test has to wait. */
const CATCH_UP_MS = 150;
/** The id in responses that reject a watch. */
const NONE = -1;

type Create = Draft<'WatchCreateRequest'>;
/** What one server has sent to one watch, as plain values, without the fields that may differ. */
type Reported = readonly unknown[];
export type Plain = (value: unknown) => unknown;

/** One stream of one server. */
class Listener {
  readonly #stream: EtcdStream<'Watch'>;
  readonly #plain: Plain;
  readonly #received = new Map<number, unknown[]>();
  #results = 0;
  #fault: unknown = undefined;
  /** The revisions in the responses to progress requests. */
  readonly progress: number[] = [];

  constructor(client: EtcdClient, plain: Plain) {
    this.#plain = plain;
    this.#stream = client.open('Watch');
    this.#listen().catch((error: unknown) => {
      this.#fault = error;
    });
  }

  /** The number of responses to watch requests so far. */
  get responses(): number {
    if (this.#fault !== undefined) throw this.#fault;
    return this.#results;
  }

  send(request: Draft<'WatchRequest'>): void {
    this.#stream.send(request);
  }

  /** Returns what the watch has received since the last call. */
  take(id: number, count: number): Reported {
    return this.#received.get(id)?.splice(0, count) ?? [];
  }

  count(id: number): number {
    if (this.#fault !== undefined) throw this.#fault;
    return this.#received.get(id)?.length ?? 0;
  }

  close(): void {
    this.#stream.cancel();
  }

  async #listen(): Promise<never> {
    for (;;) this.#take(await this.#stream.next());
  }

  #take(message: Message<'WatchResponse'>): void {
    const { created, canceled, compact_revision, cancel_reason, events } = message;
    const id = Number(message.watch_id);
    const received = this.#received.get(id) ?? [];
    this.#received.set(id, received);
    if (created) this.#results += 1;
    else if (id === NONE) this.progress.push(message.header!.revision);
    if (created || canceled) received.push({ created, canceled, compact_revision, cancel_reason });
    received.push(...events.map(this.#plain));
  }
}

export class ComparedWatches {
  #listeners: readonly Listener[];
  readonly #plain: Plain;
  readonly #demandSame: (what: string, etcd: unknown, node: unknown) => void;
  readonly #open: { readonly id: number; readonly create: Create }[] = [];
  #asked = 0;
  #nextId = 1;
  #caughtUpAt = 0;

  constructor(
    clients: readonly EtcdClient[],
    plain: Plain,
    demandSame: (what: string, etcd: unknown, node: unknown) => void,
  ) {
    this.#listeners = clients.map((client) => new Listener(client, plain));
    this.#demandSame = demandSame;
    this.#plain = plain;
  }

  /** Resolves when both servers have responded. At the limit, the oldest watch is cancelled. */
  async open(create: Create): Promise<void> {
    if (this.#open.length === MAX_OPEN) await this.#cancel();
    const id = this.#nextId++;
    // Within the event handler of a response, Node.js 20 buffers writes to another stream.
    await nextTurn();
    this.#send({ create_request: { ...create, watch_id: BigInt(id) } });
    this.#asked += 1;
    await this.#until(() => this.#listeners.every(({ responses }) => responses === this.#asked));
    this.#open.push({ id, create });
    if (create.start_revision) this.#caughtUpAt = performance.now() + CATCH_UP_MS;
  }

  /** Waits until both servers have sent the same number of events, and compares them. */
  async compare(): Promise<void> {
    await sleep(Math.max(0, this.#caughtUpAt - performance.now()));
    for (const { id, create } of [...this.#open, { id: NONE, create: 'refused' }]) {
      const counts = (): number[] => this.#listeners.map((listener) => listener.count(id));
      await this.#until(() => new Set(counts()).size === 1);
      const least = Math.min(...counts());
      const [etcd, node] = this.#listeners.map((listener) => listener.take(id, least));
      this.#demandSame(`watch ${id}: ${JSON.stringify(create)}`, etcd, node);
      const more = this.#listeners.map((listener) => listener.take(id, Infinity));
      this.#demandSame(`the rest of watch ${id}: ${JSON.stringify(create)}`, more[0], more[1]);
    }
  }

  /** Ends both streams, as a lost connection does. */
  async pause(): Promise<void> {
    await this.compare();
    for (const listener of this.#listeners) listener.close();
  }

  /** Opens the paused watches again, behind the revision that they have seen. */
  async resume(clients: readonly EtcdClient[], seen: number): Promise<void> {
    await nextTurn();
    this.#listeners = clients.map((client) => new Listener(client, this.#plain));
    this.#asked = 0;
    for (const { create } of this.#open.splice(0)) {
      await this.open({
        ...create,
        start_revision: Math.max(create.start_revision ?? 0, seen + 1),
      });
    }
  }

  /** Asks the node for its progress. The returned list gets the revisions that it sends. */
  askProgress(): readonly number[] {
    const node = this.#listeners[1]!;
    node.send({ progress_request: {} });
    return node.progress;
  }

  async #cancel(): Promise<void> {
    await this.compare();
    const { id } = this.#open.shift()!;
    this.#send({ cancel_request: { watch_id: BigInt(id) } });
  }

  #send(request: Draft<'WatchRequest'>): void {
    for (const listener of this.#listeners) listener.send(request);
  }

  /** Also returns after a timeout: the comparison then shows what is missing. */
  async #until(isSo: () => boolean): Promise<void> {
    const end = performance.now() + PATIENCE_MS;
    while (!isSo() && performance.now() < end) await sleep(POLL_MS);
  }
}
