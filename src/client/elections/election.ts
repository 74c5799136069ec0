/** Leader election, built on a lock and the key of the same name. */
import { HoldfastError, type Outcome, SharedCall } from '../../base/index.ts';
import { checkOnRead } from '../../system/index.ts';
import { knownOptions } from '../values/option-names.ts';
import { compare } from '../transactions/compares.ts';
import { sharedController } from '../time/waiting.ts';
import type { Hold } from '../locks/hold.ts';
import type { LockCalls } from '../locks/lock-calls.ts';
import { commitThrough } from '../transactions/commit.ts';
import { transaction } from '../transactions/transaction.ts';
import { invalidOptions, lockRequest, waitOf } from '../locks/lock-values.ts';
import { encodeKey, encodeValue } from '../values/records.ts';
import { op } from '../transactions/operations.ts';
import type { CallOptions, Key, Value } from '../api/common.ts';
import type {
  CampaignOptions,
  Election,
  ElectionEvent,
  ElectionLeader,
  Leadership,
  LeadFunction,
  LeadOptions,
  ObserveOptions,
} from '../api/elections.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { Registry } from '../api/registry.ts';
import type { Comparison } from '../api/transactions.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { throwAsUnknown } from '../link/errors.ts';
import type { Candidates } from './lead.ts';
import { leaderOf, observe } from './observe.ts';

export class RegistryElection implements Election {
  readonly #registry: Registry;
  readonly #calls: RegistryCalls;
  readonly #lockCalls: LockCalls;
  readonly #candidates: Candidates;
  readonly #name: Key;

  constructor(
    registry: Registry,
    calls: RegistryCalls,
    lockCalls: LockCalls,
    candidates: Candidates,
    name: Key,
  ) {
    this.#candidates = candidates;
    this.#calls = calls;
    this.#registry = registry;
    this.#lockCalls = lockCalls;
    // Copied, because the caller may modify its buffer.
    this.#name = typeof name === 'string' ? name : new Uint8Array(name);
  }

  async campaign(value: Value | object, options: CampaignOptions = {}): Promise<Leadership> {
    knownOptions('campaign', options);
    // Encode first: an invalid value fails before the wait, and the caller may reuse its buffers.
    const proclaimed = encodeValue(value);
    // A candidate waits for as long as another leads, whatever the `timeout` of its requests.
    const candidacy = { waitMs: waitOf(options), deadline: undefined, isSilent: true };
    const request = { ...lockRequest(this.#calls, options), ...candidacy };
    const label = `election ${typeof this.#name === 'string' ? this.#name : 'of bytes'}`;
    const key = encodeKey(this.#name, 'name');
    const hold = await this.#lockCalls.hold(key, 'acquire', request, label);
    const leadership = new LeadershipHandle(this.#registry, this.#lockCalls, this.#name, hold);
    try {
      await this.#checkKey(timeoutOf(options));
      await leadership.proclaim(proclaimed, timeoutOf(options));
      return leadership;
    } catch (error) {
      leadership.end();
      await this.#lockCalls.cleanUp(hold.dispose());
      throw error;
    }
  }

  /** A leader's key ends with its session. Nobody else can write the key once the lock is held. */
  async #checkKey(options: CallOptions): Promise<void> {
    const record = await this.#registry.get(this.#name, options);
    if (record === undefined || record.session !== undefined) return;
    const text = `'${record.key}' is an ordinary key, which a leader would overwrite and delete`;
    const remedy = 'give the election another name, or delete that key';
    throw new HoldfastError('invalid-argument', `${text}: ${remedy}`);
  }

  async leader(options: ReadOptions = {}): Promise<ElectionLeader | undefined> {
    return leaderOf(await this.#registry.get(this.#name, options));
  }

  async lead(value: Value | object, body: LeadFunction, options: LeadOptions = {}): Promise<void> {
    const key = encodeKey(this.#name, 'name');
    await this.#candidates.lead({ election: this, key }, value, body, options);
  }

  observe(options: ObserveOptions = {}): AsyncGenerator<ElectionEvent, void, undefined> {
    return observe(this.#registry, this.#calls, this.#name, options);
  }
}

class LeadershipHandle implements Leadership {
  readonly name: string;
  readonly session: number;
  readonly token: number;
  readonly signal: AbortSignal;
  readonly #registry: Registry;
  readonly #locks: LockCalls;
  readonly #key: Key;
  readonly #lock: Hold;
  /** Whether the lock was lost, so that nothing is left to release. */
  #isLost = false;
  /** The revision at which this leader last wrote its value. */
  #proclaimedAt = 0;
  readonly #controller = sharedController();
  readonly #resigning = new SharedCall();

  constructor(registry: Registry, locks: LockCalls, key: Key, lock: Hold) {
    this.#registry = registry;
    this.#locks = locks;
    this.#key = key;
    this.#lock = lock;
    this.name = lock.name;
    this.session = lock.session;
    this.token = lock.token;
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
  async proclaim(value: Value | object, options: CallOptions = {}): Promise<void> {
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
      const reason = new HoldfastError('not-held', message);
      this.#lock.entry.feed({ type: 'gone', token: this.#lock.token, reason });
    }
    // The leadership may have ended during the transaction, after the value was written.
    this.#throwIfOver(succeeded ? 'unknown' : 'not-applied');
  }

  /** After a failure it goes on in the background: a session may hold the lock for very long. */
  resign(options: CallOptions = {}): Promise<void> {
    const resign = (given: CallOptions = {}): Promise<void> =>
      this.#resigning.run(() => this.#resign(given));
    const failed = (error: unknown): never => {
      const { entry, token } = this.#lock;
      void entry.home.locks.cleanup.untilRemoved(entry.place(token), resign);
      throw error;
    };
    return invalidOptions(options) ?? resign(options).catch(failed);
  }

  /** Ends the leadership in this process, regardless of its state on the cluster. */
  end(): void {
    this.#locks.leaderships.delete(this);
    this.#controller.abort(
      new HoldfastError('not-held', `this session is no longer the leader of '${this.name}'`),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const resigning = this.resign().catch(() => undefined);
    if (!this.#isLost) await resigning;
  }

  /** Returns the transaction condition that this leader still holds the election's lock. */
  #holds(): Comparison {
    return compare.held({ name: this.#key, session: this.session, token: this.token });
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
      if (!hasTwin && !this.#lock.entry.state.grant?.isBorrowed) {
        const resigning = this.#registry.txn().if(this.#holds()).then(op.delete(this.#key));
        const { signal } = options;
        const limits = { ...timeoutOf(options), ...(signal && { signal }), session };
        // A session needs no permission to release its lock, and a value without it has no effect.
        await resigning.commit(limits).catch((error: unknown) => {
          if (!(error instanceof HoldfastError) || error.code !== 'denied') throw error;
        });
      }
      await this.#lock.unlock(options).catch(throwAsUnknown);
    } else {
      this.#lock.report('leave');
    }
  }

  #lost(loss: HoldfastError): void {
    if (this.#isLost) return;
    this.#isLost = true;
    this.#locks.leaderships.delete(this);
    this.#controller.abort(loss);
    const { home, deadline, state } = this.#lock.entry;
    // Do not close an expired session: that would release the lock without its lock-delay.
    if (loss.code === 'session-expired' && !deadline?.hasPassed) return;
    if (loss.code === 'closed' && !home.opened?.keepsAlive) return;
    // The proclaimed value outlives a broken lock, and the campaign's own session may stay open.
    if (loss.code === 'not-held' || (!this.#lock.closesSession && !state.grant?.isBorrowed))
      void home.locks.cleanup.persistently(this.session, () => this.#withdraw());
    // A client that closes releases its locks itself, once its running functions have ended.
    if (loss.code === 'closed') return;
    if (home.purpose?.name === this.#lock.entry.name) home.purpose.wasLost = true;
    // The hold ends by itself, but its key stays fenced until the leader resigns.
    this.#lock.report('notified');
  }

  /** Deletes the proclaimed value, unless another leader has proclaimed one. No fence applies. */
  async #withdraw(): Promise<void> {
    await transaction(commitThrough(this.#lock.entry.home.locks.calls))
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

function timeoutOf({ timeout }: CallOptions): CallOptions {
  return timeout === undefined ? {} : { timeout };
}
