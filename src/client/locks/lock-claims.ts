import type { HoldfastError } from '../../base/index.ts';
import type {
  ByteString,
  FencingToken,
  QueueEntryRef,
  SessionId,
} from '../../registry/schema/index.ts';

/** One caller's reference to its session's entry in a lock queue. */
export interface Claim {
  /** Records the fencing token that the registry assigned to the queue entry. */
  queued(token: FencingToken): void;
  /**
   * Records that the queue entry now holds the lock. Throws if `forceRelease` has released that
   * entry while this caller's request was in flight.
   */
  holds(): void;
  /**
   * Whether another caller holds or waits for the queue entry, or may be about to. Also works for
   * a claim that was dropped, since a later caller may have got the same entry.
   */
  isShared(): boolean;
  /** Lets other callers release the entry: this hold has aborted, or its release has failed. */
  stopCounting(): void;
  /** Calls `lost` if `forceRelease` releases the entry. */
  onForcedRelease(lost: (error: HoldfastError) => void): void;
  /** Drops this caller's reference to the lock queue entry, and leaves the entry on the cluster. */
  leave(): void;
  /**
   * Drops this caller's reference to the lock queue entry. Once no other caller refers to the
   * entry, `undo` removes it from the cluster. New callers wait until that has finished.
   */
  leaveAfter(undo: () => Promise<void>): void;
  /**
   * Records that the queue entry no longer exists on the cluster. Drops all claims with its token.
   */
  gone(): void;
  /** Makes new claims to the queue entry wait until `release` has settled. */
  releasing(release: Promise<void>): void;
}

/**
 * A caller that waits for or holds a lock. Tokens can differ between callers of one session,
 * because a session that lost its queue entry may have a new one by now.
 */
interface Claimant {
  /** The fencing token of the caller's queue entry; undefined until the registry has responded. */
  token: FencingToken | undefined;
  isHeld: boolean;
  isCounted: boolean;
  lost: ((error: HoldfastError) => void) | undefined;
  /** The entries that `forceRelease` has released since the claim began, with the reasons. */
  released: Map<FencingToken, () => HoldfastError> | undefined;
}

interface Removal extends Pick<Claimant, 'token'> {
  readonly undo: () => Promise<void>;
}

/**
 * The callers that share one session's entry in a lock queue, and any removal of the entry that new
 * callers must wait for.
 */
interface ClaimedEntry {
  readonly claims: Set<Claimant>;
  leaving: Promise<void> | undefined;
  /** Removals of the lock queue entry that are deferred because other callers still used it. */
  deferred: readonly Removal[];
}

const NONE: readonly Removal[] = [];

/**
 * Reference-counts the callers in this process that share an entry in a lock queue. A session has
 * only one entry in a queue, even if several callers wait for the lock. So the entry is removed
 * only when the last caller gives up, and a new caller waits until a removal has finished.
 */
export class LockClaims {
  /** The claimed queue entries, by lock name and then by session. */
  readonly #entries = new Map<ByteString, Map<SessionId, ClaimedEntry>>();

  /**
   * Registers a caller that uses the session's entry in the lock's queue, and returns its claim.
   * Waits while that entry is being removed.
   */
  async enter(name: ByteString, session: SessionId): Promise<Claim> {
    for (;;) {
      const claim = this.enterNow(name, session);
      if (claim !== undefined) return claim;
      await this.#entries.get(name)?.get(session)?.leaving;
    }
  }

  /**
   * Like `enter`, but returns undefined instead of waiting while the queue entry is being removed.
   */
  enterNow(name: ByteString, session: SessionId): Claim | undefined {
    const isLeaving = this.#entries.get(name)?.get(session)?.leaving !== undefined;
    return isLeaving ? undefined : this.#enterAtOnce(name, session);
  }

  #enterAtOnce(name: ByteString, session: SessionId): Claim {
    let queueEntries = this.#entries.get(name);
    let entry = queueEntries?.get(session);
    if (queueEntries === undefined) {
      queueEntries = new Map();
      this.#entries.set(name, queueEntries);
    }
    if (entry === undefined) {
      entry = { claims: new Set(), leaving: undefined, deferred: NONE };
      queueEntries.set(session, entry);
    }
    return this.#claim(name, session, entry);
  }

  /**
   * Whether a session of this client other than `session` waits for the lock or holds it. With
   * `isHeld`, only a holder counts.
   */
  hasOther(name: ByteString, session: SessionId, isHeld = false): boolean {
    for (const [other, entry] of this.#entries.get(name) ?? []) {
      if (other !== session && (!isHeld || holdersOf(entry).length > 0)) return true;
    }
    return false;
  }

  /** The queue entries that hold their locks. */
  held(): QueueEntryRef[] {
    return [...this.#entries].flatMap(([name, entries]) =>
      [...entries].flatMap(([session, entry]) => {
        const tokens = new Set(holdersOf(entry).map(({ token }) => token!));
        return Array.from(tokens, (token) => ({ name, session, token }));
      }),
    );
  }

  /**
   * Releases a queue entry for all of its callers. Their holds end with `reason` before `release`
   * runs, and new callers wait until that has settled.
   */
  forceRelease(
    { name, session, token }: QueueEntryRef,
    reason: () => HoldfastError,
    release: () => Promise<void>,
  ): Promise<void> {
    const own = this.#enterAtOnce(name, session);
    const claimants = [...this.#entries.get(name)!.get(session)!.claims];
    own.queued(token);
    const released = release();
    own.releasing(released);
    own.gone();
    for (const one of claimants) {
      if (!one.isHeld) (one.released ??= new Map()).set(token, reason);
      else if (one.token === token) one.lost?.(reason());
    }
    return released;
  }

  #forgetIfUnused(name: ByteString, session: SessionId, entry: ClaimedEntry): void {
    const queueEntries = this.#entries.get(name);
    if (queueEntries?.get(session) !== entry || entry.claims.size > 0) return;
    if (entry.leaving !== undefined) return;
    queueEntries.delete(session);
    if (queueEntries.size === 0) this.#entries.delete(name);
  }

  #claim(name: ByteString, session: SessionId, entry: ClaimedEntry): Claim {
    const own: Claimant = {
      token: undefined,
      isHeld: false,
      isCounted: true,
      lost: undefined,
      released: undefined,
    };
    entry.claims.add(own);
    const forget = (): void => this.#forgetIfUnused(name, session, entry);
    const closeWhile = (work: Promise<unknown>): void => {
      const before = entry.leaving;
      const settled = async (): Promise<void> => {
        await work.catch(() => undefined);
        await before;
        if (entry.leaving !== over) return;
        entry.leaving = undefined;
        forget();
      };
      const over = settled();
      entry.leaving = over;
    };
    const drop = (): void => {
      if (!entry.claims.delete(own)) return;
      const due = entry.deferred.filter((one) => !isShared(one, entry.claims));
      if (due.length > 0) {
        entry.deferred = entry.deferred.filter((one) => !due.includes(one));
        closeWhile(Promise.all(due.map(({ undo }) => undo())));
      }
      forget();
    };
    return {
      queued: (token) => {
        own.token = token;
      },
      holds: () => {
        const reason = own.released?.get(own.token!);
        if (reason !== undefined) throw reason();
        own.isHeld = true;
      },
      isShared: () => isShared(own, this.#entries.get(name)?.get(session)?.claims ?? []),
      stopCounting: () => {
        own.isCounted = false;
      },
      onForcedRelease: (lost) => {
        own.lost = lost;
      },
      leave: drop,
      leaveAfter: (undo) => {
        // A caller with the same token removes the entry in its turn.
        if (entry.claims.has(own) && !hasTwin(own, entry.claims)) {
          entry.deferred = [...entry.deferred, { token: own.token, undo }];
        }
        drop();
      },
      gone: () => {
        for (const one of entry.claims) {
          if (one !== own && isSameEntry(one, own)) entry.claims.delete(one);
        }
        entry.deferred = entry.deferred.filter((one) => !isSameEntry(one, own));
        drop();
      },
      releasing: closeWhile,
    };
  }
}

function holdersOf({ claims }: ClaimedEntry): Claimant[] {
  return [...claims].filter(({ isHeld }) => isHeld);
}

function isSameEntry(one: Pick<Claimant, 'token'>, other: Claimant): boolean {
  return one.token !== undefined && one.token === other.token;
}

function hasTwin(own: Claimant, claims: ReadonlySet<Claimant>): boolean {
  for (const other of claims) {
    if (other !== own && other.isCounted && isSameEntry(other, own)) return true;
  }
  return false;
}

/**
 * Whether another claim may refer to the same queue entry. A token that is not
 * known yet counts as a match.
 */
function isShared(own: Pick<Claimant, 'token'>, claims: Iterable<Claimant>): boolean {
  const { token } = own;
  for (const other of claims) {
    if (other === own || !other.isCounted) continue;
    if (token === undefined || other.token === undefined || token === other.token) return true;
  }
  return false;
}
