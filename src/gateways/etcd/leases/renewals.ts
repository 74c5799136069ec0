import { leaseIdOf, statusOf, type Draft, type Message } from '../api/index.ts';
import { OK } from '../grpc/index.ts';
import type { Client } from '../node/index.ts';
import type { StreamReceiver, StreamSink } from '../services/index.ts';

const TIMEOUT_MS = 5_000;
const SECOND_MS = 1_000;
/**
 * The interval of `keepAlive`: a third of the TTL of the leases that `acquire` grants for locks.
 */
const RENEWAL_MS = 20_000;
/** The number of queued renewals at which the stream is paused, until the leader has responded. */
const MAX_WAITING = 1_000;

/** A `LeaseKeepAlive` stream. Renewals that arrive during a request to the leader are batched. */
export class Renewals implements StreamReceiver<Message<'LeaseKeepAliveRequest'>> {
  readonly #client: Client;
  readonly #sink: StreamSink<Draft<'LeaseKeepAliveResponse'>>;
  #waiting: bigint[] = [];
  #asking: Promise<void> | undefined = undefined;

  constructor(client: Client, sink: StreamSink<Draft<'LeaseKeepAliveResponse'>>) {
    this.#client = client;
    this.#sink = sink;
  }

  message({ ID }: Message<'LeaseKeepAliveRequest'>): Promise<void> | undefined {
    this.#waiting.push(ID);
    this.#asking ??= this.#renewAll();
    return this.#waiting.length < MAX_WAITING ? undefined : this.#asking;
  }

  halfClosed(): void {
    if (this.#asking === undefined) this.#sink.end(OK);
    else void this.#asking.then(() => this.#sink.end(OK));
  }

  closed(): void {
    this.#waiting = [];
  }

  async #renewAll(): Promise<void> {
    try {
      while (this.#waiting.length > 0) {
        const ids = this.#waiting;
        this.#waiting = [];
        await this.#renew(ids);
      }
    } catch (error) {
      this.#sink.end(statusOf(error));
    }
    this.#asking = undefined;
  }

  async #renew(ids: readonly bigint[]): Promise<void> {
    const { calls, headers } = this.#client;
    // Build the header before the query, so that its revision is not newer than the TTLs returned.
    const header = headers.at();
    const query = { type: 'leases', renew: true, areSessions: false } as const;
    const response = await calls.leaderQuery({ ...query, leases: ids.map(leaseIdOf) }, TIMEOUT_MS);
    ids.forEach((ID, i) => {
      const ttlMs = response.leases[i]?.ttlMs ?? 0;
      this.#sink.send({ header, ID, TTL: Math.floor(ttlMs / SECOND_MS) });
    });
  }
}

/** Renews a lease until the returned function is called. */
export function keepAlive({ calls, environment }: Client, lease: bigint): () => void {
  const leases = [leaseIdOf(lease)];
  let stop: (() => void) | undefined;
  const wait = (): void => {
    stop = environment.setTimer(RENEWAL_MS, () => {
      const query = { type: 'leases', renew: true, areSessions: false, leases } as const;
      // Ignore errors: if the lease expires, its lock queue entry is deleted, which the waiting
      // call notices.
      calls.leaderQuery(query, TIMEOUT_MS).catch(() => undefined);
      wait();
    });
  };
  wait();
  return () => stop?.();
}
