/** The locks of one `withLock`: their order, and what its function gets for them. */
import { HoldfastError } from '../../base/index.ts';
import type { ByteString } from '../../registry/schema/index.ts';
import { abortDetached, checkOnRead, onAbort } from '../../system/index.ts';
import type { Key } from '../api/common.ts';
import type { HeldLock, HeldLocks } from '../api/locks.ts';
import { encodeKey } from '../values/records.ts';
import type { Hold } from './hold.ts';

/** The overloads of `Registry.withLock` let a function use only the part that it gets. */
export type LockBody<T> = (held: HeldLock & HeldLocks) => Promise<T>;

interface LockList {
  /** Every client takes locks in this order, so no two lists wait for each other. */
  readonly names: readonly ByteString[];
  readonly held: (holds: readonly Hold[]) => HeldLock | HeldLocks;
}

export function lockList(given: Key | readonly Key[]): LockList {
  if (!Array.isArray(given)) return { names: [encodeKey(given as Key, 'name')], held: heldLock };
  if (given.length === 0) {
    throw new HoldfastError(
      'invalid-argument',
      'withLock got an empty list: pass at least one name',
    );
  }
  const names = Array.from(given, (name: Key) => encodeKey(name, 'name'));
  return { names: [...new Set(names)].toSorted(), held: (holds) => heldLocks(names, holds) };
}

const HOLD = Symbol('hold');
/** All locks share this getter, so that they also share their hidden class in V8. */
const LAZY_SIGNAL: PropertyDescriptor = {
  get(this: { readonly [HOLD]: Hold }): AbortSignal {
    return this[HOLD].signal;
  },
  enumerable: true,
  configurable: true,
};

/**
 * A short function that never reads its signal needs no watch, if the release shows whether the
 * lock has lasted. The signal is an own property, for `{ ...lock }`.
 */
function heldLock(holds: readonly Hold[]): HeldLock {
  const hold = holds[0]!;
  const { name, session, token } = hold;
  if (!hold.closesSession || !hold.isProvedByRelease) {
    return { name, session, token, signal: hold.signal };
  }
  const held: Partial<HeldLock> = { name, session, token };
  Object.defineProperty(held, HOLD, { value: hold });
  return Object.defineProperty(held, 'signal', LAZY_SIGNAL) as HeldLock;
}

function heldLocks(names: readonly ByteString[], holds: readonly Hold[]): HeldLocks {
  const tokens = new Map(holds.map(({ entry, token }) => [entry.name, token]));
  return {
    session: holds[0]!.session,
    tokens: names.map((name) => tokens.get(name)!),
    signal: signalOfAll(holds),
  };
}

/** Unlike `AbortSignal.any`, it shows a passed deadline before any timer has run. */
function signalOfAll(holds: readonly Hold[]): AbortSignal {
  const controller = new AbortController();
  const check = (): void => {
    const lost = holds.find(({ signal }) => signal.aborted);
    if (lost !== undefined) abortDetached(controller, lost.signal.reason);
  };
  for (const { signal } of holds) onAbort(signal, check);
  return checkOnRead(controller.signal, check);
}
