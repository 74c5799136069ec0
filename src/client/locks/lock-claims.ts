import type { ByteString, FencingToken, SessionId } from '../../registry/schema/index.ts';

/** A caller's claim to the place that its session has in a lock's queue. */
export interface Claim {
  /** The registry has answered that this is the place's token. */
  queued(token: FencingToken): void;
  /** The place holds the lock now. */
  holds(): void;
  /** Drops the claim. The place on the cluster needs no change for it. */
  leave(): void;
  /**
   * Drops the claim. `undo` removes the place on the cluster, once nobody else has a claim to it.
   * New claims wait until that has finished.
   */
  leaveAfter(undo: () => Promise<void>): void;
  /** The place is gone on the cluster. This drops all claims to it. */
  gone(): void;
  /** Makes new claims to the place wait until `release` has settled. */
  releasing(release: Promise<void>): void;
}

/** A session that has lost its place may have another one by now, so tokens can differ. */
interface Claimant {
  /** Undefined until the registry has answered. */
  token: FencingToken | undefined;
}

interface Removal extends Claimant {
  readonly undo: () => Promise<void>;
}

/** The claims to one place, and the removal that new claims must wait for. */
interface Spot {
  readonly claims: Set<Claimant>;
  isHeld: boolean;
  leaving: Promise<void> | undefined;
  /** For callers that gave up while others had claims to the same place. */
  owed: readonly Removal[];
}

const NONE: readonly Removal[] = [];

/**
 * Counts the callers of this process that share a place in a lock's queue. A session has only one
 * place in a queue, even if several callers wait for the lock. So the place is removed only when
 * the last caller gives up, and a new caller waits until a removal has finished.
 */
export class LockClaims {
  /** By the name of the lock, and then by session. */
  readonly #spots = new Map<ByteString, Map<SessionId, Spot>>();

  /** Makes a claim. Waits while the place is being removed. */
  async enter(name: ByteString, session: SessionId): Promise<Claim> {
    for (;;) {
      const claim = this.enterNow(name, session);
      if (claim !== undefined) return claim;
      await this.#spots.get(name)?.get(session)?.leaving;
    }
  }

  /** Makes a claim, or returns undefined while the place is being removed. */
  enterNow(name: ByteString, session: SessionId): Claim | undefined {
    let places = this.#spots.get(name);
    let spot = places?.get(session);
    if (spot?.leaving !== undefined) return undefined;
    if (places === undefined) {
      places = new Map();
      this.#spots.set(name, places);
    }
    if (spot === undefined) {
      spot = { claims: new Set(), isHeld: false, leaving: undefined, owed: NONE };
      places.set(session, spot);
    }
    return this.#claim(name, session, spot);
  }

  /** Whether callers have claims to this lock with another session, or hold it with one. */
  hasOther(name: ByteString, session: SessionId, isHeld = false): boolean {
    for (const [other, spot] of this.#spots.get(name) ?? []) {
      if (other !== session && (spot.isHeld || !isHeld)) return true;
    }
    return false;
  }

  #claim(name: ByteString, session: SessionId, spot: Spot): Claim {
    const own: Claimant = { token: undefined };
    spot.claims.add(own);
    const forget = (): void => {
      const places = this.#spots.get(name);
      if (places?.get(session) !== spot || spot.claims.size > 0) return;
      if (spot.leaving !== undefined) return;
      places.delete(session);
      if (places.size === 0) this.#spots.delete(name);
    };
    const closeWhile = (work: Promise<unknown>): void => {
      const before = spot.leaving;
      const settled = async (): Promise<void> => {
        await work.catch(() => undefined);
        await before;
        if (spot.leaving !== over) return;
        spot.leaving = undefined;
        forget();
      };
      const over = settled();
      spot.leaving = over;
    };
    const drop = (): void => {
      if (!spot.claims.delete(own)) return;
      const due = spot.owed.filter((one) => !isShared(one, spot.claims));
      if (due.length > 0) {
        spot.owed = spot.owed.filter((one) => !due.includes(one));
        closeWhile(Promise.all(due.map(({ undo }) => undo())));
      }
      forget();
    };
    return {
      queued: (token) => {
        own.token = token;
      },
      holds: () => {
        spot.isHeld = true;
      },
      leave: drop,
      leaveAfter: (undo) => {
        if (spot.claims.has(own)) spot.owed = [...spot.owed, { ...own, undo }];
        drop();
      },
      gone: () => {
        for (const one of spot.claims) {
          if (one !== own && isSamePlace(one, own)) spot.claims.delete(one);
        }
        spot.owed = spot.owed.filter((one) => !isSamePlace(one, own));
        drop();
      },
      releasing: closeWhile,
    };
  }
}

function isSamePlace(one: Claimant, other: Claimant): boolean {
  return one.token !== undefined && one.token === other.token;
}

/** Whether anybody has a claim to the place that is to be removed, as far as this is known. */
function isShared({ token }: Removal, claims: ReadonlySet<Claimant>): boolean {
  for (const other of claims) {
    if (token === undefined || other.token === undefined || token === other.token) return true;
  }
  return false;
}
