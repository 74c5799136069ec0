/**
 * A lock as clients of etcd build it: each waiting client has a key with a lease, and the key with
 * the smallest create revision holds the lock.
 */
import { HoldfastError } from '../../src/base/index.ts';
import { bytesOf } from './keys.ts';
import type { EtcdCalls } from './calls.ts';

const EQUAL = 0;
const CREATE_REVISION = 1;
/** How often a transaction of unknown outcome is tried. It is idempotent. */
const TRIES = 5;

export class EtcdLock {
  readonly name: string;
  /** The fencing token: the create revision of the holder's key. */
  readonly token: number;
  readonly #etcd: EtcdCalls;
  readonly #key: Uint8Array;

  private constructor(etcd: EtcdCalls, name: string, key: Uint8Array, token: number) {
    this.#etcd = etcd;
    this.name = name;
    this.#key = key;
    this.token = token;
  }

  /**
   * Resolves once the lock is held. Rejects with `not-held` if the lease has ended, and with
   * `timeout` after polling the other keys `polls` times.
   */
  static async take(
    etcd: EtcdCalls,
    { name, lease }: { readonly name: string; readonly lease: bigint },
    { polls, pause }: { readonly polls: number; readonly pause: () => Promise<void> },
  ): Promise<EtcdLock> {
    const key = bytesOf(`${name}/${lease.toString(16)}`);
    const lock = new EtcdLock(etcd, name, key, await queue(etcd, key, lease));
    for (let left = polls; !(await lock.#isFirst()); left--) {
      if (left === 0) {
        await lock.release();
        throw new HoldfastError('timeout', 'the lock is held', { outcome: 'not-applied' });
      }
      await pause();
    }
    await lock.check();
    return lock;
  }

  /** Rejects with `not-held` if the lease has ended. */
  async check(): Promise<void> {
    const { kvs } = await this.#etcd.call('Range', { key: this.#key });
    if (kvs[0]?.create_revision === this.token) return;
    throw new HoldfastError('not-held', 'the lease has ended', { outcome: 'not-applied' });
  }

  async release(): Promise<void> {
    await this.#etcd.call('DeleteRange', { key: this.#key });
  }

  async #isFirst(): Promise<boolean> {
    const { kvs } = await this.#etcd.call('Range', {
      key: bytesOf(`${this.name}/`),
      range_end: bytesOf(`${this.name}0`),
      max_create_revision: this.token - 1,
      limit: 1,
    });
    return kvs.length === 0;
  }
}

/** Joins the lock's queue by creating the key unless it exists. Resolves to its create revision. */
async function queue(etcd: EtcdCalls, key: Uint8Array, lease: bigint): Promise<number> {
  for (let left = TRIES; ; left--) {
    try {
      const { succeeded, responses, header } = await etcd.call('Txn', {
        compare: [{ key, target: CREATE_REVISION, result: EQUAL, create_revision: 0 }],
        success: [{ request_put: { key, lease } }],
        failure: [{ request_range: { key } }],
      });
      if (succeeded) return header!.revision;
      return responses[0]!.response_range!.kvs[0]!.create_revision;
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.outcome !== 'unknown' || left === 0) {
        throw error;
      }
    }
  }
}
