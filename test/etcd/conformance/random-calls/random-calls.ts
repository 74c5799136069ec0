/** Random calls on few keys, so that they conflict. */
import type { Draft } from '../../../../src/gateways/etcd/api/index.ts';
import type { AnyCall } from '../../support/client.ts';

const KEYS = ['a', 'b', 'b\0', 'ba', 'bb', 'c', 'd/1', 'd/2', 'd/3', 'é', '\xff'];
const ENDS = ['', '', '\0', 'b', 'bb', 'c', 'd0', '\xff'];
const CLOSED_ENDS = ENDS.filter((end) => end !== '\0');
const LEASES = [0n, 0n, 0n, 5_000_000_000_000_000_001n, -2n, 9n, 30n];
/** In seconds: too long to expire during the run. */
const TTLS = [1_000, 1_000, 100_000, 300_000_000, 9_000_000_001];
/** The greatest depth of nested transactions. */
const DEPTH = 2;
const VALUES = ['', 'x', 'y', 'xyz'];

/** Makes the same calls for the same seed. */
export class RandomCalls {
  #state: number;
  /** The latest revision of the servers. */
  revision = 1;

  constructor(seed: number) {
    this.#state = seed;
  }

  next(): AnyCall {
    const kind = this.#below(1_000);
    if (kind < 300) return { name: 'Put', request: this.#put() };
    if (kind < 600) return { name: 'Range', request: this.#range() };
    if (kind < 700) return { name: 'DeleteRange', request: this.#deletion() };
    if (kind < 920) return { name: 'Txn', request: this.#txn(DEPTH) };
    if (kind < 984) return this.#leaseCall();
    if (kind < 994) return { name: 'Watch', request: { create_request: this.#watch() } };
    return { name: 'Compact', request: { revision: this.#revisionNear() } };
  }

  #leaseCall(): AnyCall {
    const ID = this.#leaseId();
    const kind = this.#below(6);
    if (kind < 2) return { name: 'LeaseGrant', request: { ID, TTL: this.#one(TTLS) } };
    if (kind < 3) return { name: 'LeaseRevoke', request: { ID } };
    if (kind < 4) return { name: 'LeaseKeepAlive', request: { ID } };
    if (kind < 5) return { name: 'LeaseTimeToLive', request: { ID, keys: this.#chance(2) } };
    return { name: 'LeaseLeases', request: {} };
  }

  #watch(): Draft<'WatchCreateRequest'> {
    return {
      key: this.#key(),
      range_end: bytes(this.#one(ENDS)),
      start_revision: this.#chance(2) ? this.#revisionNear() : 0,
      filters: this.#chance(4) ? [this.#below(2)] : [],
      prev_kv: this.#chance(2),
    };
  }

  #put(): Draft<'PutRequest'> {
    const keeps = this.#below(12);
    return {
      key: this.#key(),
      value: keeps === 0 ? new Uint8Array(0) : bytes(this.#one(VALUES)),
      // If both value and lease are invalid, either error may be reported first.
      lease: keeps < 2 ? 0n : this.#one(LEASES),
      prev_kv: this.#chance(4),
      ignore_value: keeps === 0,
      ignore_lease: keeps === 1,
    };
  }

  #range(): Draft<'RangeRequest'> {
    const isPlain = this.#chance(2);
    const range = { key: this.#key(), range_end: bytes(this.#one(ENDS)) };
    if (isPlain) return range;
    // Without an order, etcd truncates at the limit before it sorts. The registry sorts first.
    const sort_target = this.#below(5);
    return {
      ...range,
      limit: this.#below(5),
      revision: this.#chance(4) ? this.#revisionNear() : 0,
      sort_order: sort_target === 0 ? this.#below(3) : 1 + this.#below(2),
      sort_target,
      keys_only: this.#chance(5),
      count_only: this.#chance(5),
      min_mod_revision: this.#chance(6) ? this.#revisionNear() : 0,
      max_mod_revision: this.#chance(6) ? this.#revisionNear() : 0,
      min_create_revision: this.#chance(6) ? this.#revisionNear() : 0,
      max_create_revision: this.#chance(6) ? this.#revisionNear() : 0,
    };
  }

  #deletion(ends: readonly string[] = ENDS): Draft<'DeleteRangeRequest'> {
    const range_end = bytes(this.#chance(2) ? '' : this.#one(ends));
    return { key: this.#key(), range_end, prev_kv: this.#chance(2) };
  }

  #txn(depth: number): Draft<'TxnRequest'> {
    const list = <One>(most: number, make: () => One): One[] =>
      Array.from({ length: this.#below(most) }, make);
    return {
      compare: list(3, () => this.#compare()),
      success: list(4, () => this.#op(depth)),
      failure: list(4, () => this.#op(depth)),
    };
  }

  #compare(): Draft<'Compare'> {
    const target = this.#below(5);
    const operand = [
      { version: this.#below(4) - 1 },
      { create_revision: this.#chance(2) ? 0 : this.#revisionNear() },
      { mod_revision: this.#chance(2) ? 0 : this.#revisionNear() },
      { value: bytes(this.#one(VALUES)) },
      { lease: this.#one(LEASES) },
    ][target];
    const range_end = bytes(this.#chance(5) ? this.#one(ENDS) : '');
    return { key: this.#key(), range_end, result: this.#below(4), target, ...operand };
  }

  #op(depth: number): Draft<'RequestOp'> {
    const kind = this.#below(10);
    if (kind < 4) return { request_put: this.#put() };
    // The registry can still read one revision before the oldest that etcd has.
    if (kind < 7) return { request_range: { ...this.#range(), revision: 0 } };
    // If a key is put, and deleted by a nested transaction or an open-ended range, etcd may not
    // notice the conflict. The registry rejects it.
    if (kind < 9 && depth === DEPTH) return { request_delete_range: this.#deletion(CLOSED_ENDS) };
    return depth === 0 ? { request_put: this.#put() } : { request_txn: this.#txn(depth - 1) };
  }

  #key(): Uint8Array {
    return bytes(this.#chance(50) ? '' : this.#one(KEYS));
  }

  #leaseId(): bigint {
    return this.#one(LEASES.filter((id) => id !== 0n));
  }

  #revisionNear(): number {
    return Math.max(0, this.revision + 2 - this.#below(12));
  }

  #chance(one: number): boolean {
    return this.#below(one) === 0;
  }

  #one<One>(list: readonly One[]): One {
    return list[this.#below(list.length)]!;
  }

  /** Mulberry32. */
  #below(end: number): number {
    this.#state = (this.#state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(this.#state ^ (this.#state >>> 15), 1 | this.#state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) % end;
  }
}

function bytes(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text, 'latin1'));
}
