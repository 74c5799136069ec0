import { alarms } from '../../../system/index.ts';
import { leaseIdOf, statusOf, type Draft, type Message } from '../api/index.ts';
import { OK } from '../grpc/index.ts';
import type { Client } from '../node/index.ts';
import type { StreamInlet, StreamSink } from '../services/index.ts';

const TIMEOUT_MS = 5_000;
const SECOND_MS = 1_000;
/** A third of the shortest life of the leases that are renewed so. */
const RENEWAL_MS = 20_000;
/** Beyond this number, the stream is not read until the leader has answered. */
const MAX_WAITING = 1_000;

/** A stream of renewals. Those that arrive while the leader is asked go to it together. */
export class Renewals implements StreamInlet<Message<'LeaseKeepAliveRequest'>> {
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
    // The answers must not seem newer than the leases that they are about.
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
export function keepAlive({ calls }: Client, lease: bigint): () => void {
  const leases = [leaseIdOf(lease)];
  let stop: (() => void) | undefined;
  const wait = (): void => {
    stop = alarms.set(RENEWAL_MS, () => {
      const query = { type: 'leases', renew: true, areSessions: false, leases } as const;
      // The caller notices the end of the lease by itself.
      calls.leaderQuery(query, TIMEOUT_MS).catch(() => undefined);
      wait();
    });
  };
  wait();
  return () => stop?.();
}
