/** Makes the same random calls to two servers, and requires the same responses. */
import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { EtcdClient, type AnyCall } from '../../support/client.ts';
import { until } from '../../../support/until.ts';
import { RandomCalls } from './random-calls.ts';
import { ComparedWatches } from './watches.ts';

const POLL_MS = 50;
/** The events of watches are compared after this many calls. */
const COMPARE_EVERY = 500;
const ALL = new Uint8Array(1);
const LOCAL: ReadonlySet<string> = new Set(['Watch', 'LeaseKeepAlive', 'LeaseTimeToLive']);

/** @throws Error with the first call whose responses differ */
export async function compareWithEtcd(
  addresses: { readonly etcd: string; readonly node: string },
  seed: number,
  count: number,
): Promise<void> {
  const [etcd, node] = [new EtcdClient(addresses.etcd), new EtcdClient(addresses.node)];
  try {
    // A server that has just started also rejects watch streams.
    await Promise.all([etcd, node].map(ready));
    const comparison = new Comparison(etcd, node, seed);
    for (let i = 1; i <= count; i++) {
      await comparison.call(comparison.calls.next());
      if (i % COMPARE_EVERY === 0) await comparison.watches.compare();
    }
    await comparison.watches.compare();
  } finally {
    for (const client of [etcd, node]) client.close();
  }
}

export class Comparison {
  readonly calls: RandomCalls;
  readonly watches: ComparedWatches;
  readonly #seed: number;
  #clients: readonly [etcd: EtcdClient, node: EtcdClient];
  #made = 0;
  /** The node may be behind its leader. */
  mayLag = false;

  constructor(etcd: EtcdClient, node: EtcdClient, seed: number) {
    this.#clients = [etcd, node];
    this.#seed = seed;
    this.calls = new RandomCalls(seed);
    this.watches = new ComparedWatches(this.#clients, plain, (what, expected, found) =>
      demandSame(() => `seed ${seed}, revision ${this.calls.revision}, ${what}`, expected, found),
    );
  }

  /** Further calls go to this node, and the paused watches resume there. */
  async moveTo(node: EtcdClient): Promise<void> {
    this.#clients = [this.#clients[0], node];
    await this.watches.resume(this.#clients, this.calls.revision);
  }

  async call(call: AnyCall): Promise<void> {
    const number = this.#made++;
    // Afterwards, a watch that lags behind would miss events or their previous values.
    if (call.name === 'Compact') await this.watches.compare();
    // A watch begins at the revision of its node, and some lease calls report that revision.
    if (this.mayLag && LOCAL.has(call.name)) await this.#clients[1].call('Range', { key: ALL });
    if (call.name === 'Watch') return this.watches.open(call.request.create_request!);
    const [etcd, node] = await Promise.all(this.#clients.map((client) => resultOf(client, call)));
    // If a transaction has several errors, etcd may report another one first.
    if (call.name === 'Txn' && typeof etcd === 'string' && typeof node === 'string') return;
    const what = (): string =>
      `call ${number} of seed ${this.#seed}: ${inspect(call, { depth: 9 })}`;
    demandSame(what, etcd, node);
    this.calls.revision = Math.max(this.calls.revision, revisionIn(etcd));
  }
}

export async function ready(client: EtcdClient): Promise<void> {
  const works = (): Promise<boolean> =>
    client.call('Range', { key: ALL }).then(
      () => true,
      () => false,
    );
  await until('the server works', works, { withinMs: 120_000, everyMs: POLL_MS });
}

function demandSame(what: () => string, etcd: unknown, node: unknown): void {
  try {
    assert.deepEqual(node, etcd);
  } catch (error) {
    throw new Error(`${what()}\nanswered otherwise than by etcd (expected)`, { cause: error });
  }
}

/** One server's response, without the fields that may differ; or its error. */
async function resultOf(client: EtcdClient, { name, request }: AnyCall): Promise<unknown> {
  try {
    const response = await client.call(name, request);
    // The time left differs by a moment.
    return plain(name === 'LeaseTimeToLive' ? { ...response, TTL: undefined } : response);
  } catch (error) {
    return String(error);
  }
}

const MAY_DIFFER = new Set(['cluster_id', 'member_id', 'raft_term']);
/** Lists that have no order in etcd. */
const SETS = new Set(['keys', 'leases']);

function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(plain);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'object' || value === null) return value;
  const fields: [string, unknown][] = [];
  for (const [name, one] of Object.entries(value)) {
    if (MAY_DIFFER.has(name)) continue;
    const simple = plain(one);
    fields.push([name, SETS.has(name) ? sorted(simple as unknown[]) : simple]);
  }
  return Object.fromEntries(fields);
}

function sorted(list: readonly unknown[]): readonly unknown[] {
  return list.toSorted((one, other) => (JSON.stringify(one) < JSON.stringify(other) ? -1 : 1));
}

function revisionIn(response: unknown): number {
  const { header } = Object(response) as { readonly header?: { readonly revision: number } };
  return header?.revision ?? 0;
}
