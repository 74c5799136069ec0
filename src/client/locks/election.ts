/** Leader election, built on a lock and the key of the same name. */
import {
  byteStringToBytes,
  type ErrorCode,
  HoldfastError,
  type Outcome,
} from '../../base/index.ts';
import { checkOnRead } from '../../system/index.ts';
import { knownOptions } from '../values/option-names.ts';
import { MAX_LABEL_LENGTH } from '../sessions/session-choice.ts';
import { compare } from '../transactions/compares.ts';
import type { HeldLockHandle, Locks } from './locks.ts';
import { lockRequest, type LockRequest } from './lock-values.ts';
import { encodeKey, encodeValue } from '../values/records.ts';
import { op } from '../transactions/operations.ts';
import type { CallOptions, Key, Value } from '../api/common.ts';
import type {
  CampaignOptions,
  Election,
  ElectionEvent,
  ElectionLeader,
  Leadership,
  ObserveOptions,
} from '../api/elections.ts';
import type { ReadOptions, RegistryRecord } from '../api/keys.ts';
import type { Registry } from '../api/registry.ts';
import type { Session } from '../api/sessions.ts';
import type { Comparison } from '../api/transactions.ts';
import type { WatchEvent } from '../api/watches.ts';
import { throwAsUnknown } from '../link/errors.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';

export class RegistryElection implements Election {
  readonly #registry: Registry;
  readonly #calls: RegistryCalls;
  readonly #locks: Locks;
  readonly #name: Key;

  constructor(registry: Registry, calls: RegistryCalls, locks: Locks, name: Key) {
    this.#registry = registry;
    this.#calls = calls;
    this.#locks = locks;
    // Copied, because the caller may modify its buffer.
    this.#name = typeof name === 'string' ? name : new Uint8Array(name);
  }

  async campaign(value: Value, options: CampaignOptions = {}): Promise<Leadership> {
    knownOptions('campaign', options);
    // Encode first: an invalid value fails before the wait, and the caller may reuse its buffers.
    const proclaimed = encodeValue(value);
    const request = lockRequest(options);
    const own = options.session === undefined ? await this.#openSession(options) : undefined;
    try {
      const lock = await this.#lock(own, request);
      const leadership = new LeadershipHandle(this.#registry, this.#locks, this.#name, lock, own);
      try {
        await leadership.proclaim(proclaimed, timeoutOf(options));
        return leadership;
      } catch (error) {
        leadership.end();
        if (own === undefined) await lock[Symbol.asyncDispose]();
        else lock.forget();
        throw error;
      }
    } catch (error) {
      // Close the campaign's session. Its lock queue entry is removed when it ends, now or after
      // its TTL.
      await own?.[Symbol.asyncDispose]();
      throw error;
    }
  }

  /**
   * Acquires the election's lock in `own`, the session opened for this campaign, or else in the
   * session from the options.
   */
  async #lock(own: Session | undefined, request: LockRequest): Promise<HeldLockHandle> {
    const { options } = request;
    const deadline = this.#calls.deadline(options, 'campaign');
    const acting = await this.#calls.sessions.sessionFor(own ?? options.session, deadline, true);
    const name = encodeKey(this.#name, 'name');
    // Disable the deadlock warning: candidates in one process may wait for each other indefinitely.
    const quietRequest = { ...request, mayBlockItself: false };
    return await this.#locks.lock(name, acting, quietRequest);
  }

  async leader(options: ReadOptions = {}): Promise<ElectionLeader | undefined> {
    return leaderOf(await this.#registry.get(this.#name, options));
  }

  async *observe(options: ObserveOptions = {}): AsyncGenerator<ElectionEvent, void, undefined> {
    knownOptions('observe', options);
    const { signal } = options;
    const until = signal === undefined ? {} : { signal };
    let last: ElectionLeader | undefined;
    for (;;) {
      if (isAborted(signal)) return;
      try {
        const from = await this.#registry.revision(until);
        const current = await this.#leaderAt(from, until);
        if (current !== undefined && current.revision !== last?.revision) {
          yield eventOf(last, current);
        } else if (current === undefined && last !== undefined) {
          yield { type: 'vacant', revision: from };
        }
        last = current;
        for await (const event of this.#registry.watch({
          key: this.#name,
          from: from + 1,
          ...until,
        })) {
          const next = await this.#follow(event, last, until);
          if (next !== undefined) yield next;
          if (next !== undefined) last = next.type === 'vacant' ? undefined : next.leader;
        }
        return;
      } catch (error) {
        if (isAborted(signal)) return;
        if (!isOneOf(error, 'compacted', 'overrun')) throw error;
      }
    }
  }

  /**
   * Converts a watch event on the election's key to an election event. Returns undefined if the
   * leadership is unaffected, as when the session that wrote the key was not the leader.
   */
  async #follow(
    event: WatchEvent,
    last: ElectionLeader | undefined,
    until: CallOptions,
  ): Promise<ElectionEvent | undefined> {
    const { revision } = event;
    if (event.type === 'delete') {
      return last === undefined ? undefined : { type: 'vacant', revision };
    }
    const leader = await this.#leaderAt(revision, until);
    return leader === undefined ? undefined : eventOf(last, leader);
  }

  async #leaderAt(revision: number, until: CallOptions): Promise<ElectionLeader | undefined> {
    if (revision === 0) return undefined;
    const page = { prefix: this.#name, limit: 1, revision, ...until };
    const { records } = await this.#registry.list(page);
    const [record] = records;
    return record !== undefined && sameKey(record, this.#name) ? leaderOf(record) : undefined;
  }

  #openSession(options: CampaignOptions): Promise<Session> {
    const { ttl } = options;
    const name = typeof this.#name === 'string' ? this.#name : 'of bytes';
    const label = `election ${name}`.slice(0, MAX_LABEL_LENGTH);
    return this.#registry.openSession({
      ...timeoutOf(options),
      label,
      ...(ttl === undefined ? {} : { ttl }),
      ...(options.signal === undefined ? {} : { signal: options.signal }),
    });
  }
}

class LeadershipHandle implements Leadership {
  readonly name: string;
  readonly session: number;
  readonly token: number;
  readonly signal: AbortSignal;
  readonly #registry: Registry;
  readonly #locks: Locks;
  readonly #key: Key;
  readonly #lock: HeldLockHandle;
  /** The session that was opened for this leadership; undefined when the user passed one. */
  readonly #own: Session | undefined;
  /** Whether the lock was lost, so that nothing is left to release. */
  #isLost = false;
  /** The revision at which this leader last wrote its value. */
  #proclaimedAt = 0;
  readonly #controller = new AbortController();
  #resigned: Promise<void> | undefined = undefined;

  constructor(
    registry: Registry,
    locks: Locks,
    key: Key,
    lock: HeldLockHandle,
    own: Session | undefined,
  ) {
    this.#registry = registry;
    this.#locks = locks;
    this.#key = key;
    this.#lock = lock;
    this.#own = own;
    this.name = lock.name;
    this.session = lock.session;
    this.token = lock.token;
    const { signal } = lock;
    this.signal = checkOnRead(this.#controller.signal, () => signal.aborted);
    const lost = (): void => this.#lost(signal.reason as HoldfastError);
    if (signal.aborted) lost();
    else signal.addEventListener('abort', lost);
  }

  /**
   * Checks the lock and writes the value in one transaction, so that a former leader cannot
   * proclaim.
   */
  async proclaim(value: Value, options: CallOptions = {}): Promise<void> {
    this.#throwIfOver();
    const session = this.#own ?? this.session;
    const { succeeded, revision } = await this.#registry
      .txn()
      .if(this.#holds())
      .then(op.put(this.#key, value, { ephemeral: true, persist: true }))
      .commit({ ...options, session });
    if (!succeeded) {
      const why = `the lock with token ${this.token} is gone`;
      const message = `'${this.name}' is no longer led by this session: ${why}`;
      this.#lost(new HoldfastError('not-held', message));
    }
    this.#proclaimedAt = revision;
    // The leadership may have ended during the transaction, after the value was written.
    this.#throwIfOver(succeeded ? 'unknown' : 'not-applied');
  }

  resign(options: CallOptions = {}): Promise<void> {
    this.#resigned ??= this.#resign(options).catch((error: unknown) => {
      this.#resigned = undefined;
      throw error;
    });
    return this.#resigned;
  }

  /** Ends the leadership in this process, regardless of its state on the cluster. */
  end(): void {
    this.#lock.endWatch();
    this.#controller.abort(
      new HoldfastError('not-held', `'${this.name}' is no longer led by this session`),
    );
  }

  /**
   * Resigns. If the cluster cannot be reached, retries in the background: a session that the user
   * passed would otherwise hold the lock for as long as it lives.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const resigning = this.resign().catch(() => void this.#locks.persistently(() => this.resign()));
    if (!this.#isLost) await resigning;
  }

  /** Returns the transaction condition that this leader still holds the election's lock. */
  #holds(): Comparison {
    const { name, session } = this.#lock.place;
    return compare.held({ name: byteStringToBytes(name), session, token: this.token });
  }

  /**
   * Removes the proclaimed value and releases the lock. Closing the campaign's own session does
   * both at once. A session that the user passed stays open: the key is deleted first, then the
   * lock released.
   */
  async #resign(options: CallOptions): Promise<void> {
    this.end();
    if (this.#own !== undefined) {
      this.#lock.forget();
      await this.#own.close(options);
    } else if (!this.#isLost) {
      const { session } = this;
      const resigning = this.#registry.txn().if(this.#holds()).then(op.delete(this.#key));
      await resigning.commit({ ...options, session });
      await this.#lock.unlock(options).catch(throwAsUnknown);
    }
  }

  #lost(loss: HoldfastError): void {
    if (this.#isLost) return;
    this.#isLost = true;
    this.#controller.abort(loss);
    this.#lock.endWatch();
    this.#lock.forget();
    // Do not close an expired session: that would release the lock without its lock-delay.
    if (loss.code === 'session-expired') return;
    // The proclaimed value may outlive the lock, as when an operator broke it. Delete the value,
    // either directly or by closing the campaign's own session.
    if (this.#own === undefined) void this.#locks.persistently(() => this.#withdraw());
    else this.#own.close().catch(() => undefined);
  }

  /** Deletes the proclaimed value, unless another leader has proclaimed one since. */
  async #withdraw(): Promise<void> {
    await this.#registry
      .txn()
      .if(compare.modRevision(this.#key).equals(this.#proclaimedAt))
      .then(op.delete(this.#key))
      .commit({ session: this.session });
  }

  #throwIfOver(outcome: Outcome = 'not-applied'): void {
    if (!this.signal.aborted) return;
    const cause: unknown = this.signal.reason;
    const known = cause instanceof HoldfastError ? cause : undefined;
    const message = known?.message ?? `'${this.name}' is no longer led by this session`;
    throw new HoldfastError(known?.code ?? 'not-held', message, { outcome, cause });
  }
}

/**
 * Returns the leader from the record of the election's key. Returns undefined unless the session
 * that owns the key also holds the lock.
 */
function leaderOf(record: RegistryRecord | undefined): ElectionLeader | undefined {
  const lock = record?.lock;
  if (record === undefined || lock === undefined || lock.session !== record.session) {
    return undefined;
  }
  const { session, token } = lock;
  const { value, modRevision: revision } = record;
  return { session, token, value, revision, text: () => record.text() };
}

function eventOf(last: ElectionLeader | undefined, leader: ElectionLeader): ElectionEvent {
  return { type: last?.token === leader.token ? 'proclaimed' : 'elected', leader };
}

function isAborted(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}

function sameKey(record: RegistryRecord, key: Key): boolean {
  if (typeof key === 'string') return record.key === key;
  return (
    key.length === record.keyBytes.length && record.keyBytes.every((byte, i) => byte === key[i])
  );
}

function timeoutOf({ timeout }: CallOptions): CallOptions {
  return timeout === undefined ? {} : { timeout };
}

function isOneOf(error: unknown, ...codes: ErrorCode[]): boolean {
  return error instanceof HoldfastError && codes.includes(error.code);
}
