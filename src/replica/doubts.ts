/** What a replica must remember of its past before it acts without a leader. */

/** Somewhat less than the time after which the other replicas may take this one for gone. */
const ABSENT_MS = 20_000;
/** A process that has been frozen believes in its old leader for less than this time. */
const CONFIRMED_MS = 10_000;

/** Notices that the others may have gone on without this replica, so that its log is not whole. */
export class Absence {
  #seenAtMs: number | undefined;
  /** When the doubt ends if a leader is known until then; undefined without a doubt. */
  #endsAtMs: number | undefined;

  get isInDoubt(): boolean {
    return this.#endsAtMs !== undefined;
  }

  doubt(nowMs: number): void {
    this.#endsAtMs = nowMs + CONFIRMED_MS;
  }

  tick(nowMs: number, hasLeader: boolean): void {
    const wasFrozen = nowMs - (this.#seenAtMs ?? nowMs) > ABSENT_MS;
    this.#seenAtMs = nowMs;
    if (wasFrozen || (this.isInDoubt && !hasLeader)) this.doubt(nowMs);
    else if (nowMs >= (this.#endsAtMs ?? Infinity)) this.#endsAtMs = undefined;
  }
}

/** Hindrances with a shorter pause between them count as one. A replica needs 3 s to act. */
const PAUSE_MS = 5_000;
/**
 * A replica does not act for this long after it has responded that it abstains. Another one may act
 * on that response for 2.5 s, and its own view of that one may be as old. The rest is for clocks.
 */
const BOUND_MS = 15_000;

/** Lets a replica that cannot bootstrap or recover step aside, so that the next one does. */
export class Abstention {
  #sinceMs = 0;
  #hinderedAtMs = -Infinity;
  #untilMs = -Infinity;
  #announcedAtMs = -Infinity;

  /** Records that the replica cannot act. It abstains once that has lasted for `patienceMs`. */
  hindered(nowMs: number, patienceMs: number): void {
    if (nowMs - this.#hinderedAtMs > PAUSE_MS) this.#sinceMs = nowMs;
    this.#hinderedAtMs = nowMs;
    if (nowMs - this.#sinceMs >= patienceMs) this.#untilMs = nowMs + PAUSE_MS;
  }

  abstains(nowMs: number): boolean {
    return nowMs < this.#untilMs;
  }

  /** Records that another replica has learned whether this one abstains. */
  responded(nowMs: number): void {
    if (this.abstains(nowMs)) this.#announcedAtMs = nowMs;
  }

  mayAct(nowMs: number): boolean {
    return nowMs - this.#announcedAtMs >= BOUND_MS;
  }
}
