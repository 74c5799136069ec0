/**
 * A model of the cluster, the network and the program around one queue entry. Its invariants use
 * what the program and the cluster see, not the stages of the entry.
 */
import { EMPTY, type Entry, fenceOf, watched } from '../../../src/client/locks/entry.ts';
import type { Event, step } from '../../../src/client/locks/transitions.ts';
import type { FencingToken } from '../../../src/registry/schema/index.ts';

export const KINDS = ['lock', 'function', 'put', 'unlock', 'timer', 'cleanup'] as const;
export const PLACES = ['parked', 'asks', 'gaveUp', 'waits', 'holds', 'unlocks', 'done'] as const;
export const MESSAGES = [
  'none',
  'lock',
  'unlock',
  'held',
  'queued',
  'rejected',
  'released',
] as const;

/** A call of the program, or work of the client in the background. */
export interface Actor {
  readonly caller: unknown;
  readonly kind: (typeof KINDS)[number];
  readonly at: (typeof PLACES)[number];
  /** Its request or response in the network. */
  readonly message: (typeof MESSAGES)[number];
  readonly token: FencingToken;
  readonly isAborted: boolean;
  /** For a put: the tokens that the program has unlocked since its request, as bits. */
  readonly unlocked: number;
}

export interface World {
  entry: Entry;
  actors: readonly Actor[];
  /** The token of the entry on the cluster, or 0. */
  lock: number;
  lastToken: number;
  hasRival: boolean;
  /** Whether the session is that of another client, which took the token 1. */
  isForeign: boolean;
  /** Whether that client relies on its token: the program has not unlocked it by name. */
  isLent: boolean;
  /** The tokens that this client has released, as bits. */
  released: number;
  callsLeft: number;
  faultsLeft: number;
}

/** Explores a change of a copy of the world. A world without any `isProgress` is at rest. */
type Move = (name: string, isProgress: boolean, change: (world: World) => void) => void;

const NO_TOKEN = 0 as FencingToken;
const reason = 'replaced';

export function starts(callsLeft: number, faultsLeft: number): Record<string, World> {
  const cluster = { lock: 0, lastToken: 0, hasRival: false, isForeign: false, isLent: false };
  const free = {
    ...cluster,
    entry: EMPTY,
    actors: [],
    released: 0,
    callsLeft,
    faultsLeft,
  };
  const borrowed = { ...free, lock: 1, lastToken: 1, isForeign: true, isLent: true };
  return { free, taken: { ...free, hasRival: true }, borrowed };
}

function must(isTrue: boolean, rule: string): void {
  if (!isTrue) throw new Error(rule);
}

function has(tokens: number, token: number): boolean {
  return (tokens & (1 << token)) !== 0;
}

/** Adds an actor. Calls take the lowest free number, so that equal worlds look the same. */
function add(
  w: World,
  kind: Actor['kind'],
  at: Actor['at'],
  token: FencingToken,
  id?: unknown,
): Actor {
  const caller =
    id ??
    [0, 1, 2, 3, 4].find(
      (n) =>
        !w.actors.some((one) => one.caller === n) && !w.entry.users.some((one) => one.caller === n),
    );
  const actor: Actor = { caller, kind, at, message: 'none', token, isAborted: false, unlocked: 0 };
  w.actors = [...w.actors, actor];
  return actor;
}

function set(w: World, actor: Actor, change: Partial<Actor>): void {
  const index = w.actors.includes(actor)
    ? w.actors.indexOf(actor)
    : w.actors.findIndex(({ caller }) => caller === actor.caller);
  w.actors =
    change.at === 'done'
      ? w.actors.toSpliced(index, 1)
      : w.actors.with(index, { ...w.actors[index]!, ...change });
}

/** Whether the actor relies on its token. A function does until it returns. */
function isActive({ entry }: World, { at, kind, token, isAborted, unlocked }: Actor): boolean {
  if (at !== 'holds') return false;
  if (kind !== 'put') return kind !== 'lock' || !isAborted;
  return !has(unlocked, token) && entry.life !== 'closed' && entry.life !== 'lost';
}

export function check(w: World, isAtRest: boolean): void {
  const { entry, actors } = w;
  for (const one of actors) {
    const { at, kind, token } = one;
    if (isActive(w, one)) must(!has(w.released, token), 'no release under a hold');
    if (at === 'holds' && kind === 'function') {
      must((fenceOf(entry)?.token ?? Infinity) <= token, 'a function stays fenced');
    }
    if (!isAtRest) continue;
    must(at === 'holds', 'no call hangs');
    if (at === 'holds' && kind !== 'put' && !one.isAborted) {
      must(w.lock === token && entry.life === 'live', 'a loss aborts the signal');
    }
  }
  if (!isAtRest) return;
  const keeps = (one: Actor): boolean =>
    one.token === w.lock && (isActive(w, one) || (one.at === 'holds' && entry.life === 'closing'));
  const isLeft = w.lock === 0 || w.isForeign || entry.life === 'lost';
  must(isLeft || actors.some(keeps), 'an unused entry is released');
  const isOver = actors.every((one) => one.kind === 'put' && has(one.unlocked, one.token));
  if (isOver && entry.life === 'live') must(entry.users.length === 0, 'nothing stays in memory');
}

/** Does with the effects of `step` what the driver does. */
export class Model {
  readonly #step: typeof step;

  constructor(subject: typeof step) {
    this.#step = subject;
  }

  moves(w: World, move: Move): void {
    for (const actor of w.actors) {
      this.#network(w, actor, move);
      this.#program(w, actor, move);
    }
    if (w.callsLeft > 0) this.#calls(w, move);
    const token = watched(w.entry);
    if (token !== undefined && token !== w.lock) {
      move('watch', true, (v) => this.#feed(v, { type: 'gone', token, reason }));
    }
    if (w.hasRival) move('rival leaves', true, (v) => (v.hasRival = false));
    const over = (life: 'closing' | 'closed' | 'lost') => (v: World) =>
      this.#feed(v, { type: 'over', life, reason });
    if (w.entry.life === 'closing' && !w.isForeign) move('closed', false, over('closed'));
    if (w.faultsLeft === 0) return;
    const fault = (name: string, change: (v: World) => void): void =>
      move(name, false, (v) => (v.faultsLeft--, change(v)));
    if (w.lock !== 0 && !w.hasRival) fault('break', (v) => (v.lock = 0));
    if (token !== undefined) {
      const caller = `timer ${w.faultsLeft}`;
      fault('watch fails', (v) => this.#feed(v, { type: 'distrust', caller, token, reason }));
    }
    if (w.entry.life === 'live') fault('closing', over('closing'));
    if (w.entry.life === 'live' && !w.isForeign) fault('session lost', over('lost'));
  }

  #feed(w: World, event: Event): void {
    const { entry, effects } = this.#step(w.entry, event);
    w.entry = entry;
    for (const { type, user } of effects) {
      const { caller, token } = user;
      const actor = w.actors.find((one) => one.caller === caller);
      if (type === 'startTimer') add(w, 'timer', 'holds', token, caller);
      else if (type === 'request') set(w, actor!, { at: 'asks', message: 'lock' });
      else if (type === 'release') {
        const sender =
          user.kind === 'cleanup' ? add(w, 'cleanup', 'unlocks', token, caller) : actor!;
        set(w, sender, { message: 'unlock' });
      } else if (actor && actor.kind !== 'put') set(w, actor, { isAborted: true });
    }
  }

  /** Feeds the request for a release. The call is over at once unless it has to send that. */
  #end(w: World, actor: Actor, event: Event): void {
    set(w, actor, { at: 'unlocks' });
    this.#feed(w, event);
    const { message } = w.actors.find(({ caller }) => caller === actor.caller)!;
    if (message === 'none') set(w, actor, { at: 'done' });
  }

  #calls(w: World, move: Move): void {
    const { life } = w.entry;
    for (const kind of ['lock', 'function', 'put'] as const) {
      if (life !== 'live' && (life !== 'closing' || kind !== 'put')) continue;
      move(kind, false, (v) => {
        v.callsLeft--;
        const fence = kind === 'put' ? fenceOf(v.entry, true) : undefined;
        const token = fence?.token ?? NO_TOKEN;
        if (fence) this.#feed(v, { type: 'shared', token });
        if (fence?.loss) this.#feed(v, { type: 'notified', token });
        else this.#feed(v, { type: 'call', caller: add(v, kind, 'parked', token).caller, kind });
      });
    }
    for (let token = 1 as FencingToken; token <= w.lastToken; token++) {
      move(`unlock token ${token}`, false, (v) => {
        v.callsLeft--;
        v.isLent &&= token !== 1;
        for (const put of v.actors.filter(({ kind, at }) => kind === 'put' && at !== 'parked')) {
          set(v, put, { unlocked: put.unlocked | (1 << token) });
        }
        const actor = add(v, 'unlock', 'unlocks', token);
        this.#end(v, actor, { type: 'unlock', caller: actor.caller, token });
      });
    }
  }

  #program(w: World, actor: Actor, move: Move): void {
    const { caller, kind, at, token, isAborted } = actor;
    const leave = (v: World): void => {
      set(v, actor, { at: 'done' });
      this.#feed(v, { type: 'leave', caller });
    };
    if (kind === 'timer') return move('timer', true, leave);
    if (at === 'parked' || at === 'waits')
      move('give up', isAborted || (at === 'waits' && w.lock !== token), leave);
    if (at === 'asks') {
      move('doubt', false, (v) => {
        set(v, actor, { at: 'gaveUp' });
        this.#feed(v, { type: 'doubt', caller });
      });
    }
    if (at === 'waits' && !isAborted && !w.hasRival) {
      move('grant', true, (v) => {
        set(v, actor, { at: 'holds' });
        this.#feed(v, { type: 'promoted', caller });
      });
    }
    if (at === 'holds' && kind !== 'put') {
      move('end', false, (v) => this.#end(v, actor, { type: 'end', caller, kind, token }));
    }
  }

  #network(w: World, actor: Actor, move: Move): void {
    const { caller, kind, message, token } = actor;
    if (message === 'none') return;
    if (message !== 'lock' && message !== 'unlock')
      return move(message, true, (v) => this.#receive(v, actor));
    move(`apply ${message}`, true, (v) => apply(v, actor));
    if (w.faultsLeft === 0 || kind === 'cleanup') return;
    move(`${message} fails`, false, (v) => {
      v.faultsLeft--;
      if (message === 'lock') return this.#receive(v, { ...actor, message: 'rejected' });
      set(v, actor, { at: 'done' });
      this.#feed(v, { type: 'failed', caller, token, isOurs: !v.isForeign });
    });
  }

  #receive(w: World, actor: Actor): void {
    const { caller, kind, at, message, token } = actor;
    if (message === 'released' || message === 'rejected') {
      set(w, actor, { at: 'done' });
      if (message === 'released') return this.#feed(w, { type: 'gone', caller, token, reason });
      this.#feed(w, { type: 'leave', caller });
      if (token !== 0 && token !== w.lock) this.#feed(w, { type: 'notified', token });
      return;
    }
    const held = message === 'held';
    const isBorrowed = w.isForeign && (token === 1 || kind === 'put');
    const isOver = kind === 'put' ? w.isForeign : at === 'gaveUp';
    set(w, actor, { at: isOver ? 'done' : held ? 'holds' : 'waits', message: 'none' });
    this.#feed(w, { type: 'result', caller, token, held, isBorrowed, delayMs: 0 });
    if (!w.actors.some((one) => one.caller === caller && one.isAborted)) return;
    set(w, actor, { at: 'done' });
    this.#feed(w, { type: 'leave', caller });
  }
}

function apply(w: World, actor: Actor): void {
  const { kind, token, message } = actor;
  if (message === 'unlock') {
    if (w.lock === token) {
      must(!w.isLent || token !== 1, 'a borrowed lock is left to its holder');
      w.released |= 1 << token;
      w.lock = 0;
    }
    set(w, actor, { message: 'released' });
  } else if (kind === 'put' && (w.hasRival || (token !== 0 && token !== w.lock))) {
    set(w, actor, { message: 'rejected' });
  } else {
    w.lock ||= ++w.lastToken;
    set(w, actor, { message: w.hasRival ? 'queued' : 'held', token: w.lock as FencingToken });
  }
}
