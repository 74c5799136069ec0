/** Leader election, built on a lock and the key of the same name. */
import {
  byteStringToBytes,
  type ErrorCode,
  HoldfastError,
  type Outcome,
  SharedCall,
} from '../../base/index.ts';
import { checkOnRead } from '../../system/index.ts';
import { knownOptions } from '../values/option-names.ts';
import { compare } from '../transactions/compares.ts';
import { sharedController } from '../time/waiting.ts';
import type { Hold } from './hold.ts';
import type { LockCalls } from './lock-calls.ts';
import type { Locks } from './locks.ts';
import { invalidOptions, lockRequest } from './lock-values.ts';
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
import type { Comparison } from '../api/transactions.ts';
import type { WatchEvent } from '../api/watches.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { throwAsUnknown } from '../link/errors.ts';
import { watchKeys } from '../watches/open-watch.ts';
import { withReadableJson } from '../values/readable-json.ts';

export class RegistryElection implements Election {
  readonly #registry: Registry;
  readonly #calls: RegistryCalls;
  readonly #lockCalls: LockCalls;
  readonly #name: Key;

  constructor(registry: Registry, calls: RegistryCalls, lockCalls: LockCalls, name: Key) {
    this.#calls = calls;
    this.#registry = registry;
    this.#lockCalls = lockCalls;
    // Copied, because the caller may modify its buffer.
    this.#name = typeof name === 'string' ? name : new Uint8Array(name);
  }

  async campaign(value: Value, options: CampaignOptions = {}): Promise<Leadership> {
    knownOptions('campaign', options);
    // Encode first: an invalid value fails before the wait, and the caller may reuse its buffers.
    const proclaimed = encodeValue(value);
    // No warning of a deadlock: candidates in one process may wait for each other indefinitely.
    const request = { ...lockRequest(options), mayBlockItself: false };
    const label = `election ${typeof this.#name === 'string' ? this.#name : 'of bytes'}`;
    const hold = await this.#lockCalls.hold(encodeKey(this.#name, 'name'), request, label);
    const leadership = new LeadershipHandle(
      this.#registry,
      this.#lockCalls.locks,
      this.#name,
      hold,
    );
    try {
      await leadership.proclaim(proclaimed, timeoutOf(options));
      return leadership;
    } catch (error) {
      leadership.end();
      await this.#lockCalls.cleanUp(hold);
      throw error;
    }
  }

  async leader(options: ReadOptions = {}): Promise<ElectionLeader | undefined> {
    return leaderOf(await this.#registry.get(this.#name, options));
  }

  async *observe(options: ObserveOptions = {}): AsyncGenerator<ElectionEvent, void, undefined> {
    knownOptions('observe', options);
    const { signal } = options;
    const until = signal === undefined ? {} : { signal };
    const key = encodeKey(this.#name, 'name');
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
        // Unlike `Registry.watch`, this one ends at a recovery, so that the leader is read again.
        for await (const event of watchKeys(this.#calls, key, `${key}\0`, from + 1, signal)) {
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
    return leaderOf(await this.#registry.get(this.#name, { revision, ...until }));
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
  readonly #lock: Hold;
  /** Whether the lock was lost, so that nothing is left to release. */
  #isLost = false;
  /** The revision at which this leader last wrote its value. */
  #proclaimedAt = 0;
  readonly #controller = sharedController();
  readonly #resigning = new SharedCall();
  /** A leadership that is lost ends its hold by itself, but stays fenced until it resigns. */
  #endFence: (() => void) | undefined;

  constructor(registry: Registry, locks: Locks, key: Key, lock: Hold) {
    this.#registry = registry;
    this.#locks = locks;
    this.#key = key;
    this.#lock = lock;
    this.name = lock.name;
    this.session = lock.session;
    this.token = lock.token;
    this.#endFence = lock.keepFenced();
    locks.leaderships.add(this);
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
    const { session } = this;
    const { succeeded, revision } = await this.#registry
      .txn()
      .if(this.#holds())
      .then(op.put(this.#key, value, { ephemeral: true, persist: true }))
      .commit({ ...options, session });
    if (succeeded) {
      this.#proclaimedAt = revision;
    } else {
      const why = `the lock with token ${this.token} is gone. Stop leading, and campaign again`;
      const message = `this session is no longer the leader of '${this.name}': ${why}`;
      this.#lost(new HoldfastError('not-held', message));
    }
    // The leadership may have ended during the transaction, after the value was written.
    this.#throwIfOver(succeeded ? 'unknown' : 'not-applied');
  }

  resign(options: CallOptions = {}): Promise<void> {
    const failed = (error: unknown): never => {
      this.#lock.claim.stopCounting();
      throw error;
    };
    return (
      invalidOptions(options) ?? this.#resigning.run(() => this.#resign(options).catch(failed))
    );
  }

  /** Ends the leadership in this process, regardless of its state on the cluster. */
  end(): void {
    this.#endFence?.();
    this.#endFence = undefined;
    this.#locks.leaderships.delete(this);
    this.#lock.endWatch();
    this.#controller.abort(
      new HoldfastError('not-held', `this session is no longer the leader of '${this.name}'`),
    );
  }

  /**
   * Resigns. If the cluster cannot be reached, retries in the background: a session that the user
   * passed would otherwise hold the lock for as long as it lives.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const resign = (): Promise<void> => this.resign();
    const resigning = resign().catch(() => void this.#locks.untilRemoved(this.#lock.entry, resign));
    if (!this.#isLost) await resigning;
  }

  /** Returns the transaction condition that this leader still holds the election's lock. */
  #holds(): Comparison {
    const { name, session } = this.#lock.entry;
    return compare.held({ name: byteStringToBytes(name), session, token: this.token });
  }

  /**
   * Removes the proclaimed value and ends the hold. Closing the campaign's own session does both at
   * once. If the session stays open, the key is deleted first, unless another campaign of that
   * session still leads, in this client or in the one that was elected.
   */
  async #resign(options: CallOptions): Promise<void> {
    this.end();
    // A listener of the signal may call this before `#lost` has recorded the loss in the session.
    if (this.#isLost) await Promise.resolve();
    if (this.#lock.closesSession) {
      await this.#lock.unlock(options);
    } else if (!this.#isLost) {
      const { session, token } = this;
      const hasTwin = [...this.#locks.leaderships].some((other) => other.token === token);
      if (!hasTwin && !this.#lock.claim.isBorrowed) {
        const resigning = this.#registry.txn().if(this.#holds()).then(op.delete(this.#key));
        const { signal } = options;
        const limits = { ...timeoutOf(options), ...(signal && { signal }), session };
        // A session needs no permission to release its lock, and a value without it has no effect.
        await resigning.commit(limits).catch((error: unknown) => {
          if (!isOneOf(error, 'denied')) throw error;
        });
      }
      await this.#lock.unlock(options).catch(throwAsUnknown);
    } else {
      this.#lock.endFence();
    }
  }

  #lost(loss: HoldfastError): void {
    if (this.#isLost) return;
    this.#isLost = true;
    this.#locks.leaderships.delete(this);
    this.#controller.abort(loss);
    this.#lock.endWatch();
    // Do not close an expired session: that would release the lock without its lock-delay.
    if (loss.code === 'session-expired' && !this.#lock.isOverdue) return;
    if (loss.code === 'closed' && !this.#lock.isRenewed) return;
    // The proclaimed value outlives a broken lock, and the campaign's own session may stay open.
    const { closesSession, claim } = this.#lock;
    if (loss.code === 'not-held' || (!closesSession && !claim.isBorrowed))
      void this.#locks.persistently(this.session, () => this.#withdraw());
    // A client that closes releases its locks itself, once its running functions have ended.
    if (loss.code === 'closed') return;
    this.#lock.endsByLoss();
    void this.#lock[Symbol.asyncDispose]();
  }

  /** Deletes the proclaimed value, unless another leader has proclaimed one since. */
  async #withdraw(): Promise<void> {
    await this.#locks
      .unfencedTxn()
      .if(compare.modRevision(this.#key).equals(this.#proclaimedAt))
      .then(op.delete(this.#key))
      .commit({ session: this.session });
  }

  #throwIfOver(outcome: Outcome = 'not-applied'): void {
    if (!this.signal.aborted) return;
    const cause: unknown = this.signal.reason;
    const known = cause instanceof HoldfastError ? cause : undefined;
    const message =
      known?.message ?? `this session is no longer the leader of '${this.name}': campaign again`;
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
  return withReadableJson({ session, token, value, revision, text: () => record.text() });
}

function eventOf(last: ElectionLeader | undefined, leader: ElectionLeader): ElectionEvent {
  return { type: last?.token === leader.token ? 'proclaimed' : 'elected', leader };
}

function isAborted(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}

function timeoutOf({ timeout }: CallOptions): CallOptions {
  return timeout === undefined ? {} : { timeout };
}

function isOneOf(error: unknown, ...codes: ErrorCode[]): boolean {
  return error instanceof HoldfastError && codes.includes(error.code);
}
