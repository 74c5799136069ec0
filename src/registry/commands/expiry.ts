/** Deletes expired keys before a command is executed. */
import { supports, unreachable } from '../../base/index.ts';
import { parseQueueKey } from '../schema/lock-queue-keys.ts';
import { isTimer } from '../schema/reserved-keys.ts';
import type { RegistryState } from '../state.ts';
import type { Steps } from '../steps.ts';
import type { KeyEntry } from '../store/key-version.ts';
import type { MvccStore } from '../store/mvcc-store.ts';
import { isOfOneKey } from './txn-check.ts';
import type { RegistryCommand, TxnCommand } from '../schema/types.ts';
import { NO_SESSION, type ByteString } from '../schema/basics.ts';

/**
 * At most this many keys expire in one revision. More are spread over several revisions, so that a
 * watch never has to send an oversized revision.
 */
const MAX_PER_REVISION = 1024;
/**
 * From level 2 on, at most this many expired keys are deleted before a command, besides those that
 * it names, so that it does not wait for the whole backlog. A `tick`, which the leader proposes
 * repeatedly, deletes up to `MAX_PER_REVISION`. If `namesIn` cannot list a command's keys, all
 * expired keys are deleted first.
 */
const MAX_BEFORE_COMMAND = 16;

/**
 * Deletes the oldest expired keys, then the expired keys that the command names. Other expired keys
 * may remain, since the command does not depend on them; the end of a session may then delete some
 * with the cause `sessionEnded`. Expired timers go to `fire`, which executes their commands in
 * separate revisions.
 */
export function* expireDue(
  state: RegistryState,
  command: RegistryCommand | undefined,
  fire: (state: RegistryState, timer: KeyEntry) => void,
): Steps<void> {
  const { store } = state;
  const names = supports(state.level, 'boundedExpiry') ? namesIn(command) : undefined;
  const share = command?.type === 'tick' ? MAX_PER_REVISION : MAX_BEFORE_COMMAND;
  const max = names === undefined ? Infinity : share;
  store.actor = NO_SESSION;
  let expired = 0;
  for (const entry of dueEntries(state, max, names ?? [])) {
    if (isTimer(entry.key)) {
      state.commit();
      fire(state, entry);
    } else {
      store.remove(entry, 'expired', '');
    }
    if (++expired % MAX_PER_REVISION === 0) state.commit();
    yield;
  }
  state.commit();
}

/**
 * Yields the oldest `max` expired entries, then the expired entries for `names`. The caller must
 * delete each entry before it requests the next, because `due` returns the oldest remaining one.
 */
function* dueEntries(
  state: RegistryState,
  max: number,
  names: readonly ByteString[],
): Generator<KeyEntry> {
  for (let left = max; left > 0; left--) {
    const entry = state.dueEntry;
    if (entry === undefined) return;
    yield entry;
  }
  for (const name of names) yield* dueOf(state.store, name);
}

/** Yields the key, and the queue entries of the lock with the same name, if they have expired. */
function* dueOf(store: MvccStore, name: ByteString): Generator<KeyEntry> {
  const isDue = ({ live }: KeyEntry): boolean => live !== undefined && store.isDue(live);
  const entry = store.find(name);
  if (entry !== undefined && isDue(entry)) yield entry;
  // A holder's queue entry expires when its session has ended and its lock-delay is over.
  const holders = store.locks.queue(name)?.granted.values() ?? [];
  yield* Array.from(holders, ({ entry: queueEntry }) => queueEntry).filter(isDue);
}

/**
 * Deletes a key and its lock's queue entries if they have expired. Used for machine commands, whose
 * keys are known only during execution. Call it before the command changes the key. Timers remain
 * until `expireDue` fires them.
 */
export function expireNamed(state: RegistryState, name: ByteString): void {
  const { store } = state;
  if (store.expiry.due(store.time) === undefined || isTimer(name)) return;
  const { actor } = store;
  store.actor = NO_SESSION;
  for (const entry of dueOf(store, name)) store.remove(entry, 'expired', '');
  state.commit();
  store.actor = actor;
}

/**
 * The keys and locks that a command names. Undefined if the command may also depend on other keys,
 * which may have expired.
 */
// oxlint-disable-next-line max-lines-per-function -- one case for each command
function namesIn(command: RegistryCommand | undefined): readonly ByteString[] | undefined {
  if (command === undefined) return [];
  switch (command.type) {
    case 'put':
    case 'delete':
    case 'persist':
      return [command.key];
    case 'lock':
    case 'unlock':
    case 'breakLock':
      return [command.name];
    case 'txn': {
      const names: ByteString[] = [];
      return addNames(command, names) ? names : undefined;
    }
    // The end of a session deletes the session's keys, expired or not. A machine command's keys are
    // known only while it runs; see `expireNamed`.
    case 'openSession':
    case 'openLease':
    case 'closeSession':
    case 'expireSessions':
    case 'claimSessions':
    case 'tick':
    case 'compact':
    case 'setLimits':
    case 'setMemoryLimit':
    case 'changeLimits':
    case 'machine':
    case 'setMachines':
    case 'dropMachine':
    case 'planSchedules':
    case 'checkMachines':
    case 'migrateMachine':
    case 'acceptMachine':
    case 'resetMachineDate':
    case 'putRole':
    case 'dropRole':
    case 'putUser':
    case 'dropUser':
    case 'putLogin':
    case 'dropLogin':
    case 'setGuest':
    case 'putQuota':
      return [];
    // These wait for all expired keys. Naming their keys would change results, and need a level.
    case 'joined':
    case 'openMap':
    case 'detachMap':
    case 'dropMap':
    case 'mapPut':
    case 'mapRemove':
    case 'openTable':
    case 'dropTable':
    case 'tableStore':
    case 'tableErase':
    case 'tableConnect':
    case 'tableDisconnect':
    case 'tableDisconnectAll':
    case 'acknowledgeNotices':
    case 'lockTree':
    case 'updateTree':
    case 'releaseTree':
      return undefined;
    default:
      return unreachable(command);
  }
}

/** Adds a transaction's keys to `names`. Returns false if it compares, reads or deletes a range. */
function addNames({ compares, success, failure }: TxnCommand, names: ByteString[]): boolean {
  for (const compare of compares) {
    if (!isOfOneKey(compare)) return false;
    names.push(compare.start);
    const queueEntry = parseQueueKey(compare.start);
    if (queueEntry !== undefined) names.push(queueEntry.name);
  }
  return [...success, ...failure].every((op) => {
    switch (op.type) {
      case 'put':
      case 'leasePut':
      case 'expire':
      case 'increment':
      case 'delete':
      case 'get':
        names.push(op.key);
        return true;
      case 'machine':
        return true;
      case 'txn':
        return addNames(op, names);
      case 'range':
      case 'deleteRange':
        return false;
      default:
        return unreachable(op);
    }
  });
}
