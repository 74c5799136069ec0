/**
 * The rules of a queue entry, as a pure function. Events only record facts, and `settle` alone
 * decides what is sent. See docs/internals/decisions/lock-core.md.
 */
import { ANY_TOKEN, type FencingToken } from '../../registry/schema/index.ts';
import { copyOf, isFenced, isHeld, isInFlight, isPutInDoubt } from './entry.ts';
import type { Entry, Grant, Kind, Loss, Stage, User } from './entry.ts';

type By = { readonly caller: unknown };
type Of = { readonly token: FencingToken };
type Why = { readonly reason: Loss };

interface Events {
  call: By & { readonly kind: Kind };
  /** A request has failed with an unknown outcome. Its result only comes later. */
  doubt: By;
  result: By & Omit<Grant, 'phase'> & { readonly held: boolean };
  promoted: By;
  /** A caller ends its hold, and awaits the release. */
  end: By & Of & { readonly kind: Kind };
  /** A caller goes without awaiting anything, or its request was rejected. */
  leave: By;
  /** `Registry.unlock` with only a token. */
  unlock: By & Of;
  /** A release has failed. It goes on in the background if the token is held, or `isOurs`. */
  failed: By & Of & { readonly isOurs: boolean };
  /** The cluster no longer has the token. `caller` is the one whose release has shown that. */
  gone: Of & Why & Partial<By>;
  /** The lock cannot be watched, or is overdue in another client's session. `caller` is new. */
  distrust: By & Of & Why;
  /** A put with `lock` was called under this grant, whatever its outcome. */
  shared: Of;
  /** The program knows of the loss, or has had the time: without `caller`, that of the puts. */
  notified: Of & Partial<By>;
  /** Ends all holds and fences, except those of functions. */
  forget: object;
  /** The client closes, or the session has ended. */
  over: Why & { readonly life: Exclude<Entry['life'], 'live'> };
}

export type Event = {
  [Type in keyof Events]: { readonly type: Type } & Events[Type];
}[keyof Events];

export interface Effect {
  /** The user sends its `request` or `release`. `abort` ends its wait, or aborts its signal. */
  readonly type: 'request' | 'release' | 'abort' | 'startTimer';
  readonly user: User;
}

type Handler<Facts> = (entry: Entry, event: Facts, effects: Effect[], user?: User) => void;

const NONE: readonly FencingToken[] = [];

export function step(before: Entry, event: Event): { entry: Entry; effects: Effect[] } {
  const entry = copyOf(before);
  const { users } = entry;
  const effects: Effect[] = [];
  const user = 'caller' in event ? users.find((one) => one.caller === event.caller) : undefined;
  (HANDLERS[event.type] as Handler<Event>)(entry, event, effects, user);
  settle(entry, effects);
  return { entry, effects };
}

const HANDLERS: { readonly [Type in keyof Events]: Handler<Events[Type]> } = {
  call(entry, { caller, kind }) {
    add(entry, caller, kind, 'parked', ANY_TOKEN);
  },
  doubt(_entry, _event, _effects, user) {
    user!.stage = 'abandoned';
  },
  result(entry, event, effects, asker) {
    const user = asker!;
    const { token } = event;
    const grant = recordGrant(entry, event, effects);
    const isRevoked = user.revoked.includes(token);
    if (user.kind === 'put') {
      // A put in a session of another client is no hold of this one.
      if (event.isBorrowed || isRevoked || token < grant.token) return drop(entry, user);
      share(entry, token);
      if (entry.life === 'lost') grant.phase = 'gone';
    } else if (user.stage === 'abandoned') {
      return drop(entry, user);
    } else if (isRevoked || !isCurrent(entry, token) || entry.life !== 'live') {
      return dismiss(entry, user, effects);
    }
    user.token = token;
    if (event.held) admit(entry, user);
    else user.stage = 'waiting';
  },
  promoted(entry, _event, _effects, user) {
    entry.grant!.phase = 'held';
    admit(entry, user!);
  },
  end(entry, { caller, kind, token }, _effects, user) {
    (user ?? add(entry, caller, kind, 'ending', token)).stage = 'ending';
  },
  leave(entry, _event, _effects, user) {
    // After the end of its session, it stays unknown whether a put had taken the lock.
    if (user?.loss !== undefined && isPutInDoubt(user)) user.stage = 'lost';
    else drop(entry, user);
  },
  unlock(entry, { caller, token }, effects) {
    endPuts(entry, token);
    if (!entry.putTokens.includes(token)) {
      lose(entry, token, effects, 'released');
      dropFenced(entry, (one) => one.token === token && one.kind === 'lock');
      for (const one of entry.users.filter(isInFlight)) one.revoked = [...one.revoked, token];
      if (entry.grant?.token === token) entry.grant.isBorrowed = false;
    }
    add(entry, caller, 'unlock', 'ending', token);
  },
  failed(entry, { token, isOurs }, _effects, user) {
    drop(entry, user);
    if (isOurs && !isLeaving(entry, token)) addCleanup(entry, token);
  },
  gone(entry, { token, reason }, effects, user) {
    drop(entry, user);
    lose(entry, token, effects, reason);
    if (entry.grant?.token === token) entry.grant.phase = 'gone';
  },
  distrust(entry, { caller, token, reason }, effects) {
    if (entry.users.some(({ stage }) => stage === 'holding')) {
      effects.push({ type: 'startTimer', user: add(entry, caller, 'timer', 'lost', token) });
    }
    lose(entry, token, effects, reason);
  },
  shared(entry, { token }) {
    share(entry, token);
  },
  notified(entry, { caller, token }) {
    for (const one of entry.users.filter(isFenced)) {
      const isMeant = caller === undefined ? one.kind === 'put' : one.caller === caller;
      if (isMeant && one.token === token) one.stage = 'notified';
    }
  },
  forget(entry) {
    dropFenced(entry, ({ kind }) => kind !== 'function');
    for (const one of entry.users.filter(isPutInDoubt)) one.stage = 'unfenced';
  },
  over(entry, { life, reason }, effects) {
    if (entry.life === 'lost' || entry.life === 'closed') return;
    entry.life = life;
    if (life === 'closing') {
      // The holders keep the lock for now, and may still write its key.
      for (const one of entry.users) {
        if (one.stage !== 'releasing')
          effects.push({ type: 'abort', user: { ...one, loss: reason } });
      }
      return;
    }
    for (const one of entry.users) one.loss = reason;
    lose(entry, entry.grant?.token, effects, reason);
    // The lock of a lost session passes on when that expires, or when its holder ends.
    if (isHeld(entry)) entry.grant!.phase = life === 'lost' ? 'gone' : 'held';
  },
};

/** Releases what nobody uses, and then sends the requests that no release could overtake. */
function settle(entry: Entry, effects: Effect[]): void {
  const { grant } = entry;
  const isOurs = (grant?.phase === 'queued' || grant?.phase === 'held') && !grant.isBorrowed;
  if (isOurs && !isPinned(entry, grant.token) && !isLeaving(entry, grant.token)) {
    addCleanup(entry, grant.token);
  }
  let isBlocked = false;
  for (const user of entry.users) {
    if (user.stage === 'ending') settleEnd(entry, user, effects);
    isBlocked ||= user.stage === 'releasing';
    isBlocked ||= user.stage === 'abandoned' && user.kind !== 'put';
  }
  for (const user of entry.users) {
    if (isBlocked || user.stage !== 'parked') continue;
    user.stage = 'asking';
    effects.push({ type: 'request', user });
  }
}

function settleEnd(entry: Entry, user: User, effects: Effect[]): void {
  const { grant } = entry;
  const { token, kind } = user;
  const isBorrowed = grant?.token === token && grant.isBorrowed;
  if (isBorrowed && kind !== 'unlock' && kind !== 'cleanup') return drop(entry, user);
  if (isPinned(entry, token)) {
    drop(entry, user);
    // The last user of a grant releases it, but no result may ever report this token.
    if (token > (grant?.token ?? 0)) addCleanup(entry, token);
  } else {
    user.stage = 'releasing';
    effects.push({ type: 'release', user });
  }
}

/** Whether any user needs the queue entry with this token, or may be about to get it. */
function isPinned(entry: Entry, token: FencingToken): boolean {
  for (const user of entry.users) {
    if (isInFlight(user) && !user.revoked.includes(token)) return true;
    if (user.token !== token) continue;
    if (user.stage === 'waiting' || user.stage === 'holding') return true;
    if (user.stage !== 'lost' && user.stage !== 'notified') continue;
    if (user.kind === 'function' || user.kind === 'timer') return true;
    if (user.kind === 'put' && isCurrent(entry, token) && entry.life !== 'closed') return true;
  }
  return false;
}

function isLeaving({ users }: Entry, token: FencingToken): boolean {
  return users.some((one) => one.token === token && ['ending', 'releasing'].includes(one.stage));
}

function isCurrent({ grant }: Entry, token: FencingToken): boolean {
  return grant?.token === token && grant.phase !== 'gone';
}

/** A session has one entry in a queue, so a larger token means that the former entry is gone. */
function recordGrant(entry: Entry, result: Events['result'], effects: Effect[]): Grant {
  const { token, held, isBorrowed, delayMs } = result;
  if (entry.grant !== undefined && token > entry.grant.token) {
    lose(entry, entry.grant.token, effects, 'replaced');
    entry.putTokens = entry.putTokens.filter((one) => one >= token);
    entry.grant = undefined;
  }
  const grant = (entry.grant ??= { token, phase: 'queued', isBorrowed, delayMs });
  if (!isCurrent(entry, token)) return grant;
  grant.isBorrowed &&= isBorrowed;
  if (held) grant.phase = 'held';
  grant.delayMs = Math.max(grant.delayMs, delayMs);
  return grant;
}

/**
 * Begins a hold. All puts are one hold. It ends the fences of older grants, but not those of
 * `withLock` and `acquire`, which go on with what they have read before.
 */
function admit(entry: Entry, user: User): void {
  if (entry.users.length > 1) {
    if (entry.users.some(isPutInDoubt)) share(entry, user.token);
    dropFenced(entry, ({ token, kind }) =>
      token < user.token ? kind === 'lock' || kind === 'put' : kind === 'put' && user.kind === kind,
    );
  }
  user.stage = user.loss === undefined ? 'holding' : 'lost';
}

/** Ends the hold of the puts with this token, also of those that are yet to get it. */
function endPuts(entry: Entry, token: FencingToken): void {
  const holders = entry.users.filter((one) => isFenced(one) && one.token === token);
  const seemsHeld = holders.some(({ stage }) => stage === 'holding');
  for (const put of entry.users.filter(({ kind }) => kind === 'put')) {
    // With any other token, only its result shows whether this ends a put in doubt.
    const isMeant = put.token === ANY_TOKEN && (put.loss ? holders.length === 0 : seemsHeld);
    if (isInFlight(put) || put.token === token) share(entry, token);
    if (isInFlight(put)) put.revoked = [...put.revoked, token];
    if (isPutInDoubt(put) && isMeant) put.stage = 'unfenced';
    if (isFenced(put) && (isMeant || put.token === token)) drop(entry, put);
  }
}

function lose(entry: Entry, token: unknown, effects: Effect[], reason: Loss): void {
  for (const user of entry.users) {
    if (user.token !== token || token === ANY_TOKEN) continue;
    user.loss ??= reason;
    if (user.stage === 'waiting') dismiss(entry, user, effects);
    if (user.stage !== 'holding') continue;
    user.stage = 'lost';
    effects.push({ type: 'abort', user });
  }
}

function share(entry: Entry, token: FencingToken): void {
  if (!entry.putTokens.includes(token)) entry.putTokens = [...entry.putTokens, token];
}

function add(entry: Entry, caller: unknown, kind: Kind, stage: Stage, token: FencingToken): User {
  const user = { caller, kind, stage, token, loss: undefined, revoked: NONE };
  entry.users.push(user);
  return user;
}

function addCleanup(entry: Entry, token: FencingToken): void {
  add(entry, `cleanup ${token}`, 'cleanup', 'ending', token);
}

function dismiss(entry: Entry, user: User, effects: Effect[]): void {
  drop(entry, user);
  effects.push({ type: 'abort', user });
}

function drop(entry: Entry, user: User | undefined): void {
  entry.users = entry.users.filter((one) => one !== user);
}

function dropFenced(entry: Entry, isMeant: (user: User) => boolean): void {
  entry.users = entry.users.filter((one) => !isFenced(one) || !isMeant(one));
}
