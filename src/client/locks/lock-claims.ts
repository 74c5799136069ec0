import type { HoldfastError } from '../../base/index.ts';
import type {
  ByteString,
  FencingToken,
  QueueEntryRef,
  SessionId,
} from '../../registry/schema/index.ts';
import { NameTable } from './name-table.ts';

interface Removal {
  readonly token: FencingToken | undefined;
  readonly undo: () => Promise<void>;
}

const NONE: readonly Removal[] = [];

/**
 * One caller's reference to its session's entry in a lock queue. Tokens can differ between callers
 * of one session, because a session that lost its queue entry may have a new one by now.
 */
export class Claim {
  /** The fencing token of the caller's queue entry; undefined until the registry has responded. */
  token: FencingToken | undefined = undefined;
  isHeld = false;
  /**
   * A `put` is one with `lock`. A `function` keeps the lock taken until it has returned, and a
   * `loss` keeps a lost lock taken until its lock-delay is over.
   */
  kind: 'call' | 'put' | 'function' | 'loss' = 'call';
  /** The token with which `unlock` has ended the hold of this put before its result arrived. */
  unlockedToken: FencingToken | undefined = undefined;
  onForcedRelease: ((error: HoldfastError) => void) | undefined = undefined;
  readonly #entry: ClaimedEntry;
  #isCounted = true;
  /** The token of an entry that the session had before, and that this client did not take. */
  #found: FencingToken | undefined = undefined;
  /** The entries that `forceRelease` has released since the claim began, with the reasons. */
  #released: Map<FencingToken, () => HoldfastError> | undefined = undefined;

  constructor(entry: ClaimedEntry) {
    this.#entry = entry;
    entry.claims.push(this);
  }

  /** Whether the entry was there before this caller, which therefore never removes it. */
  get isBorrowed(): boolean {
    return this.#found !== undefined && this.#found === this.token;
  }

  /** Whether a put has shared this caller's grant, and ended before that grant arrived. */
  get wasPut(): boolean {
    return this.#entry.putToken === this.token;
  }

  /** Whether another client had the entry before this caller's request. */
  get hasFound(): boolean {
    return this.#found !== undefined;
  }

  /** Records the token of the session's entry before this caller's request, if it had one. */
  found(token: FencingToken | undefined): void {
    const isTakenHere = this.#entry.claims.some((one) => one.token === token && !one.isBorrowed);
    if (!isTakenHere) this.#found = token;
  }

  /** Records the queue entry's fencing token, and its lock-delay as far as the caller knows it. */
  queued(token: FencingToken, delayMs = 0): void {
    this.token = token;
    const isLatest = token >= (this.#entry.delay?.token ?? 0);
    if (isLatest && delayMs > this.delayMs) this.#entry.delay = { token, ms: delayMs };
  }

  /** The lock-delay of the queue entry, whichever caller has asked for it. */
  get delayMs(): number {
    const { delay } = this.#entry;
    return delay !== undefined && delay.token === this.token ? delay.ms : 0;
  }

  /** Whether the queue entry has a lock-delay, and any caller still holds it. */
  get isHeldWithDelay(): boolean {
    const holders = this.#entry.current?.holders ?? [];
    return this.delayMs > 0 && holders.some((one) => one.#mayUse(this));
  }

  /**
   * Records that the queue entry now holds the lock. Throws if `forceRelease` has released that
   * entry while this caller's request was in flight.
   */
  holds(): void {
    const reason = this.#released?.get(this.token!);
    if (reason !== undefined) throw reason();
    this.isHeld = true;
  }

  /**
   * Whether another caller holds or waits for the queue entry, or may be about to. Also works for
   * a claim that was dropped, since a later caller may have got the same entry.
   */
  isShared(): boolean {
    return this.#entry.current?.claims.some((one) => one !== this && one.#mayUse(this)) === true;
  }

  /** Returns a claim that keeps the same queue entry after this caller has lost it. */
  ofLoss(): Claim {
    const twin = new Claim(this.#entry);
    twin.kind = 'loss';
    twin.#found = this.#found;
    twin.token = this.token;
    twin.isHeld = true;
    return twin;
  }

  /** Lets other callers release the entry: this hold has aborted, or its release has failed. */
  stopCounting(): void {
    this.#isCounted = false;
  }

  /** Notifies this caller that `forceRelease` releases the entry with this token. */
  forced(token: FencingToken, reason: () => HoldfastError): void {
    if (!this.isHeld) (this.#released ??= new Map()).set(token, reason);
    else if (this.token === token) {
      // The release that a function delays is due at its end, whoever took the entry.
      if (this.kind === 'function') this.#found = undefined;
      this.onForcedRelease?.(reason());
    }
  }

  /** Drops this caller's reference to the lock queue entry, and leaves the entry on the cluster. */
  leave(): void {
    const entry = this.#entry;
    const at = entry.claims.indexOf(this);
    if (at === -1) return;
    entry.claims.splice(at, 1);
    if (entry.deferred.length > 0) this.#runDueRemovals();
    entry.forgetIfUnused();
  }

  /**
   * Drops this caller's reference to the lock queue entry. Once no other caller refers to the
   * entry, `undo` removes it from the cluster. New callers wait until that has finished.
   */
  leaveAfter(undo: () => Promise<void>): void {
    const entry = this.#entry;
    // A caller with the same token removes the entry in its turn.
    const hasTwin = entry.claims.some(
      (one) => this.#isTwinOf(one) && one.#isCounted && !one.isBorrowed,
    );
    if (entry.claims.includes(this) && !hasTwin && !this.isBorrowed) {
      entry.deferred = [...entry.deferred, { token: this.token, undo }];
    }
    this.leave();
  }

  /**
   * Records that the queue entry no longer exists on the cluster. Drops all claims with its token.
   */
  gone(): void {
    const entry = this.#entry;
    if (entry.claims.some((one) => this.#isTwinOf(one))) {
      entry.claims = entry.claims.filter((one) => !this.#isTwinOf(one));
    }
    if (entry.deferred.length > 0) {
      entry.deferred = entry.deferred.filter((one) => !this.#isTwinOf(one));
    }
    this.leave();
  }

  #runDueRemovals(): void {
    const entry = this.#entry;
    const due = entry.deferred.filter((one) => !entry.claims.some((other) => other.#mayUse(one)));
    if (due.length === 0) return;
    entry.deferred = entry.deferred.filter((one) => !due.includes(one));
    entry.closeWhile(Promise.all(due.map(({ undo }) => undo())));
  }

  #isTwinOf(other: Pick<Removal, 'token'>): boolean {
    return other !== this && this.token !== undefined && this.token === other.token;
  }

  /** Whether this caller may refer to the same queue entry. An unknown token counts as a match. */
  #mayUse({ token }: Pick<Removal, 'token'>): boolean {
    if (token !== undefined && token === this.unlockedToken) return false;
    const mayMatch = token === undefined || this.token === undefined || token === this.token;
    return this.#isCounted && mayMatch;
  }
}

/** The claimed queue entries, by lock name and then by session. */
type Entries = NameTable<Map<SessionId, ClaimedEntry>>;

/**
 * The callers that share one session's entry in a lock queue, and any removal of the entry that new
 * callers must wait for.
 */
class ClaimedEntry {
  claims: Claim[] = [];
  leaving: Promise<void> | undefined = undefined;
  delay: { readonly token: FencingToken; readonly ms: number } | undefined = undefined;
  /** The largest token with which `unlock` has ended the hold of a put. */
  putToken = 0;
  /** Removals of the lock queue entry that are deferred because other callers still used it. */
  deferred: readonly Removal[] = NONE;
  readonly #entries: Entries;
  readonly #name: ByteString;
  readonly #session: SessionId;

  constructor(entries: Entries, name: ByteString, session: SessionId) {
    this.#entries = entries;
    this.#name = name;
    this.#session = session;
    const ofLock = entries.get(name) ?? new Map<SessionId, ClaimedEntry>();
    if (ofLock.set(session, this).size === 1) entries.set(name, ofLock);
  }

  /** This record, or the one that has replaced it since it was forgotten. */
  get current(): ClaimedEntry | undefined {
    return this.claims.length > 0 ? this : this.#entries.get(this.#name)?.get(this.#session);
  }

  get holders(): Claim[] {
    return this.claims.filter(({ isHeld }) => isHeld);
  }

  closeWhile(work: Promise<unknown>): void {
    const before = this.leaving;
    const settled = (): void => {
      if (this.leaving !== over) return;
      this.leaving = undefined;
      this.forgetIfUnused();
    };
    const all = before === undefined ? work : Promise.allSettled([before, work]);
    const over = all.then(settled, settled);
    this.leaving = over;
  }

  forgetIfUnused(): void {
    if (this.claims.length > 0 || this.leaving !== undefined) return;
    const ofLock = this.#entries.get(this.#name);
    if (ofLock?.get(this.#session) !== this) return;
    if (ofLock.size === 1) this.#entries.delete(this.#name);
    else ofLock.delete(this.#session);
  }
}

/**
 * Reference-counts the callers in this process that share an entry in a lock queue. A session has
 * only one entry in a queue, even if several callers wait for the lock. So the entry is removed
 * only when the last caller gives up, and a new caller waits until a removal has finished.
 */
export class LockClaims {
  readonly #entries: Entries = new NameTable();

  /**
   * Registers a caller that uses the session's entry in the lock's queue, and returns its claim.
   * Waits while that entry is being removed.
   */
  async enter(name: ByteString, session: SessionId): Promise<Claim> {
    for (;;) {
      const claim = this.enterNow(name, session);
      if (claim !== undefined) return claim;
      await this.#entryOf(name, session).leaving;
    }
  }

  /**
   * Like `enter`, but returns undefined instead of waiting while the queue entry is being removed.
   */
  enterNow(name: ByteString, session: SessionId): Claim | undefined {
    const entry = this.#entryOf(name, session);
    return entry.leaving === undefined ? new Claim(entry) : undefined;
  }

  #entryOf(name: ByteString, session: SessionId): ClaimedEntry {
    return this.#entries.get(name)?.get(session) ?? new ClaimedEntry(this.#entries, name, session);
  }

  /**
   * Whether a session of this client other than `session` waits for the lock or holds it. With
   * `isHeld`, only a holder counts.
   */
  hasOther(name: ByteString, session: SessionId, isHeld = false): boolean {
    for (const [other, entry] of this.#entries.get(name) ?? []) {
      if (other !== session && (!isHeld || entry.holders.length > 0)) return true;
    }
    return false;
  }

  /** Makes new claims to the queue entry wait until `release` has settled. */
  releasing({ name, session }: Omit<QueueEntryRef, 'token'>, release: Promise<void>): void {
    this.#entryOf(name, session).closeWhile(release);
  }

  /** Ends the holds that pending puts get with this token. Returns whether it is a put's token. */
  endPuts({ name, session, token }: QueueEntryRef): boolean {
    const entry = this.#entries.get(name)?.get(session);
    for (const claim of entry?.claims ?? []) {
      if (claim.kind !== 'put' || (claim.isHeld && claim.token !== token)) continue;
      if (!claim.isHeld) claim.unlockedToken = token;
      entry!.putToken = Math.max(entry!.putToken, token);
    }
    return entry?.putToken === token;
  }

  /** Returns a claim for the `unlock` of a put that has none with this token. */
  ofPut({ name, session, token }: QueueEntryRef): Claim {
    const entry = this.#entryOf(name, session);
    const claim = new Claim(entry);
    if (entry.claims.some((one) => one.isBorrowed && one.token === token)) claim.found(token);
    claim.kind = 'put';
    claim.queued(token);
    claim.holds();
    return claim;
  }

  /** The queue entries that hold their locks. */
  held(): QueueEntryRef[] {
    return [...this.#entries].flatMap(([name, entries]) =>
      [...entries].flatMap(([session, { holders }]) => {
        const tokens = new Set(holders.map(({ token }) => token!));
        return Array.from(tokens, (token) => ({ name, session, token }));
      }),
    );
  }

  /**
   * Releases a queue entry for all of its callers. Their signals abort with `reason` before
   * `release` runs, and new callers wait until that has settled. If the entry has a `function` or a
   * `loss`, the end of that claim releases it instead.
   */
  forceRelease(
    { name, session, token }: QueueEntryRef,
    reason: () => HoldfastError,
    release: () => Promise<void>,
  ): Promise<void> {
    const entry = this.#entryOf(name, session);
    const claims = [...entry.claims];
    const sharing = claims.filter((one) => one.token === token);
    const ended = sharing.filter(({ kind }) => kind === 'call' || kind === 'put');
    const released = ended.length < sharing.length ? Promise.resolve() : release();
    entry.closeWhile(released);
    entry.deferred = entry.deferred.filter((one) => one.token !== token);
    for (const one of ended) one.leave();
    for (const one of claims) one.forced(token, reason);
    return released;
  }
}
