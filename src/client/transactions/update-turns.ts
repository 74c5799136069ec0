/**
 * Lets the clients that update one key take turns, by a lock beside that key. The lock is only
 * advice: each swap still compares the key, so an update that gets no turn may go on without one.
 */
import { HoldfastError } from '../../base/index.ts';
import type { ByteString } from '../../registry/schema/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { textOf } from '../values/records.ts';

/** Passing a turn on takes two writes, so a turn lasts for several updates in a row. */
const TURN_UPDATES = 8;
const TURN_MS = 100;
/** A turn costs several swaps, so an update first races so often, or for this share of its time. */
const RACES = 3;
const RACE_SHARE = 1 / 10;
/** The same while many keys are losing. An update that loses so often is hardly in a burst. */
const BURST_RACES = 8;
const BURST_RACE_SHARE = 1 / 2;
/**
 * The lock's TTL bounds the wait for a dead holder, but must cover the round trips of a slow one.
 * So it is this share of the update's remaining time, within the bounds below.
 */
const TTL_SHARE = 0.4;
const MIN_TTL_MS = 2_000;
const MAX_TTL_MS = 12_000;
/** An update waits for its turn for this share of its remaining time: the holder may hang. */
const WAIT_SHARE = 1 / 2;
/** The longest `Pause`, as a multiple of the wait that caused it. */
const PAUSE_FACTOR = 2;
const MAX_KEYS = 1_024;
/** Further updates go on without a turn. With 128, updates of 400 busy keys timed out. */
const MAX_REQUESTS = 512;
/** A burst over 300 keys took three times as long with turns, and its races end by themselves. */
const MAX_LOSING_KEYS = 8;
/** Leaves space for the suffix, within the smallest default of `maxKeyBytes`. */
const MAX_NAME_BYTES = 1_000;

export interface TurnLock {
  /** Whether another client held the lock when it was requested. */
  readonly hasWaited: boolean;
  readonly token: number;
  dispose(): Promise<unknown>;
}

export type TakeLock = (name: ByteString, waitMs: number, ttlMs: number) => Promise<TurnLock>;

interface Turn {
  readonly lock: TurnLock;
  readonly untilMs: number;
  updates: number;
  cancelEnd?: () => void;
}

/** The token of the lock's holder, or undefined if the lock is free. */
export type Holder = number | undefined;

/** After a wait in vain, a key's updates take no turns until the lock has moved on. */
interface Pause {
  /** The holder that was last seen before the wait. */
  readonly holder: Holder;
  readonly untilMs: number;
}

export class UpdateTurns {
  readonly #environment: ClientEnvironment;
  readonly #takeLock: TakeLock;
  /** The keys whose next update needs a turn, each with the holder that was last seen. */
  readonly #contended = new Map<ByteString, Holder>();
  /** The keys whose present update has lost a race. */
  readonly #losing = new Set<ByteString>();
  readonly #held = new Map<ByteString, Turn>();
  readonly #pauses = new Map<ByteString, Pause>();
  #isPermitted = true;
  #requests = 0;

  constructor(environment: ClientEnvironment, takeLock: TakeLock) {
    this.#environment = environment;
    this.#takeLock = takeLock;
  }

  /** The lock that a swap reads, to learn whether another client has a turn. */
  lockToRead(key: ByteString): ByteString | undefined {
    return this.#isPermitted && !this.#held.has(key) ? lockOf(key) : undefined;
  }

  /** Records that an update has lost so many races, and has used this share of its time. */
  noteLoss(key: ByteString, losses: number, usedShare: number): void {
    this.#losing.add(key);
    const needsTurn =
      this.#losing.size > MAX_LOSING_KEYS
        ? losses >= BURST_RACES || (losses >= RACES && usedShare > BURST_RACE_SHARE)
        : losses >= RACES || usedShare > RACE_SHARE;
    if (needsTurn) this.#needTurn(key, this.#contended.get(key));
  }

  /** Records what a swap has read of the lock. */
  noteHolder(key: ByteString, holder: Holder): void {
    if (this.#pauses.get(key)?.holder !== holder) this.#pauses.delete(key);
    if (holder !== undefined) this.#needTurn(key, holder);
  }

  #needTurn(key: ByteString, holder: Holder): void {
    if (this.#held.has(key) || !this.#isPermitted) return;
    if (this.#environment.now() < (this.#pauses.get(key)?.untilMs ?? -Infinity)) return;
    if (this.#contended.size >= MAX_KEYS) this.#contended.clear();
    this.#contended.set(key, holder);
  }

  /** Stops using the locks, since the client's user may not read or take one. */
  disable(): void {
    this.#isPermitted = false;
    this.#contended.clear();
  }

  /** Continues the present turn, if there is one. Returns whether `take` must be called. */
  begin(key: ByteString): boolean {
    this.#held.get(key)?.cancelEnd?.();
    if (this.#requests >= MAX_REQUESTS) this.#contended.delete(key);
    return this.#contended.has(key);
  }

  /** Waits for a turn, and never rejects. `isWanted` says whether the update still runs. */
  async take(key: ByteString, leftMs: number, isWanted: () => boolean): Promise<void> {
    const sinceMs = this.#environment.now();
    const waitMs = Math.max(1, Math.floor(WAIT_SHARE * leftMs));
    const ttlMs = Math.min(Math.max(Math.floor(TTL_SHARE * leftMs), MIN_TTL_MS), MAX_TTL_MS);
    const holder = this.#contended.get(key);
    this.#contended.delete(key);
    this.#requests++;
    try {
      const lock = await this.#takeLock(lockOf(key), waitMs, ttlMs);
      if (!isWanted()) return void lock.dispose();
      this.#held.set(key, { lock, untilMs: this.#environment.now() + TURN_MS, updates: 0 });
    } catch (error) {
      const nowMs = this.#environment.now();
      if (this.#pauses.size >= MAX_KEYS) this.#pauses.clear();
      this.#pauses.set(key, { holder, untilMs: nowMs + PAUSE_FACTOR * (nowMs - sinceMs) });
      if (!(error instanceof HoldfastError) || error.code !== 'denied') return;
      const text = `updates of '${textOf(key)}' compete with other writers, and cannot take turns`;
      const remedy = 'grant this user the permission `lock` on a prefix of that key';
      if (this.#isPermitted) this.#environment.warn?.(`${text}: ${remedy}`);
      this.disable();
    } finally {
      this.#requests--;
    }
  }

  /** Ends an update. Its turn ends too, unless the next update follows at once. */
  end(key: ByteString): void {
    this.#losing.delete(key);
    const turn = this.#held.get(key);
    if (turn === undefined) return;
    const pass = (): void => {
      this.#held.delete(key);
      void turn.lock.dispose();
      if (turn.lock.hasWaited) this.#needTurn(key, turn.lock.token);
    };
    turn.cancelEnd?.();
    if (++turn.updates >= TURN_UPDATES || this.#environment.now() >= turn.untilMs) pass();
    else turn.cancelEnd = this.#environment.setTimer(0, pass);
  }
}

/** The name begins with the key, so that a permission for a prefix covers it. */
function lockOf(key: ByteString): ByteString {
  return `${key.slice(0, MAX_NAME_BYTES)} (update)`;
}
