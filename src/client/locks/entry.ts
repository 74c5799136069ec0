/** All that a client knows about one session's entry in one lock's queue, and what follows. */
import type { HoldfastError } from '../../base/index.ts';
import { ANY_TOKEN, type FencingToken } from '../../registry/schema/index.ts';

/**
 * `lock` and `acquire` have a handle, the latter in a session that was opened for it. `unlock` is
 * a call with only a token. A `timer` waits out a lock-delay, and a `cleanup` has no caller left.
 */
export type Kind = 'lock' | 'acquire' | 'function' | 'put' | 'unlock' | 'timer' | 'cleanup';

export type Stage =
  | 'parked' // Its request waits for a release.
  | 'asking' // Its request is in flight.
  | 'abandoned' // Its call has failed, but its request may still take effect.
  | 'unfenced' // An abandoned put whose hold the program has probably ended.
  | 'waiting' // It is in the queue.
  | 'holding'
  | 'lost' // Its program may still act as the holder.
  | 'notified' // Its program knows of the loss, or has had the time to.
  | 'ending' // It asks for the release.
  | 'releasing';

/** An error, or what this client has done: released the lock, or got it with a larger token. */
export type Loss = HoldfastError | 'released' | 'replaced';

export interface User {
  /** Identifies the user in events and effects. */
  readonly caller: unknown;
  kind: Kind;
  stage: Stage;
  /** `ANY_TOKEN` until the cluster has responded. */
  token: FencingToken;
  loss: Loss | undefined;
  /** The tokens that were unlocked while its request was in flight. They give it no hold. */
  revoked: readonly FencingToken[];
}

/** The latest queue entry that the cluster has reported. */
export interface Grant {
  readonly token: FencingToken;
  phase: 'queued' | 'held' | 'gone';
  /** Whether another client has taken it, and so releases it. */
  isBorrowed: boolean;
  delayMs: number;
}

export interface Entry {
  /** `closing` and `closed` are the steps of the client's close. `lost` is about the session. */
  life: 'live' | 'closing' | 'closed' | 'lost';
  grant: Grant | undefined;
  /** The grants that a put has shared. Their token ends only the hold of the puts. */
  putTokens: readonly FencingToken[];
  /** In the order of the calls. */
  users: User[];
}

export const EMPTY: Entry = { life: 'live', grant: undefined, putTokens: [], users: [] };

/** Names the fields, since V8 is slow to spread objects that were themselves spread. */
export function copyOf({ life, grant, putTokens, users }: Entry): Entry {
  return { life, grant: grant && { ...grant }, putTokens, users: users.map(copyOfUser) };
}

function copyOfUser({ caller, kind, stage, token, loss, revoked }: User): User {
  return { caller, kind, stage, token, loss, revoked };
}

export function isInFlight({ stage }: User): boolean {
  return stage === 'asking' || stage === 'abandoned' || stage === 'unfenced';
}

export function isPutInDoubt({ kind, stage }: User): boolean {
  return kind === 'put' && stage === 'abandoned';
}

/** Whether the user's program acts as the holder, rightly or not. */
export function isFenced({ kind, stage }: User): boolean {
  return kind !== 'timer' && (stage === 'holding' || stage === 'lost' || stage === 'notified');
}

/**
 * Whether the user keeps the callers that name no session from the entry. A lost hold does, since
 * its late write would carry the next caller's token.
 */
export function hasTurn(user: User): boolean {
  return isFenced(user) || isPutInDoubt(user);
}

export function isRunning(user: User): boolean {
  return user.kind === 'function' && isFenced(user);
}

export function isHeld({ grant }: Entry): boolean {
  return grant?.phase === 'held';
}

/** Returns the token whose loss must be watched, if any. A put has no signal to abort. */
export function watched({ life, users }: Entry): FencingToken | undefined {
  if (life !== 'live') return undefined;
  for (const { kind, stage, token } of users) {
    if (kind !== 'put' && stage === 'holding') return token;
  }
  return undefined;
}

/**
 * Returns the user whose token a write of the lock's key carries, or with whose `loss` it fails.
 * The oldest grant decides. A put with `lock` is the way in which an earlier one locks again.
 */
export function fenceOf({ users }: Entry, takesLock = false): User | undefined {
  let oldest: User | undefined;
  let inDoubt: User | undefined;
  for (const user of users) {
    if (takesLock && user.kind === 'put' && user.stage === 'notified') continue;
    if (!hasTurn(user)) continue;
    if (user.token === ANY_TOKEN) inDoubt = user;
    else if (oldest === undefined || user.token < oldest.token) oldest = user;
    else if (user.token === oldest.token && user.stage === 'holding') oldest = user;
  }
  return oldest ?? (takesLock ? undefined : inDoubt);
}
