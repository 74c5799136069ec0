import { supports } from '../../base/index.ts';
import { type ExecutionContext, type CommandOf, lockedBy } from '../execution-context.ts';
import { storeTerms } from '../store/lock-queue-entry.ts';
import { checkKey, checkLabel, checkTerms, registryError, show } from '../limit-checks.ts';
import type { FencingToken, LockTerms, RegistryError, RegistryResult } from '../schema/types.ts';
import type { ByteString } from '../schema/basics.ts';

/** Adds the acting session to the lock's queue, as part of the pending revision. */
export function joinQueue(
  context: ExecutionContext,
  name: ByteString,
  terms: LockTerms,
  metadata: Uint8Array,
): FencingToken {
  const { session, node, state } = context;
  const key = state.store.locks.keyOf(name, session);
  const stored = storeTerms(terms, metadata);
  const record = state.store.put({ key, stored, session, expiresAt: undefined, node });
  return record.createRevision as number as FencingToken;
}

export function lock(context: ExecutionContext, command: CommandOf<'lock'>): RegistryResult {
  const { state, session } = context;
  const { name, wait, metadata, terms } = command;
  const { limits } = state;
  const rejection =
    checkKey(name, state) ?? checkLabel('metadata', metadata, limits) ?? checkTerms(terms, limits);
  if (rejection !== undefined) return rejection;
  if (session === 0) return registryError('invalid-argument', 'lock needs a session to act for');
  const conflict = conflictOf(context, name, terms);
  if (conflict !== undefined) return conflict;
  const queue = state.store.locks.queue(name);
  const queueEntry = queue?.find(session);
  const held =
    queueEntry === undefined
      ? queue?.admits(terms) !== false
      : queue?.granted.has(session) === true;
  // With `wait: false`, a session that is already waiting gets an error, but stays in the queue.
  if (!wait && !held && queue !== undefined) return lockedBy(queue);
  const token = queueEntry?.token ?? joinQueue(context, name, terms, metadata);
  const result = { type: 'lock', revision: state.commit(), token, held } as const;
  const delayMs = command.reportsDelay === true ? (queueEntry?.terms.delayMs ?? 0) : 0;
  return delayMs > terms.delayMs ? { ...result, delayMs } : result;
}

/**
 * Returns an error if the requested terms (mode, permits, lock-delay, limit) conflict with the
 * session's own entry in the lock's queue, or below level 7 with the first entry.
 */
export function conflictOf(
  context: ExecutionContext,
  name: ByteString,
  terms: LockTerms,
): RegistryError | undefined {
  const queue = context.state.store.locks.queue(name);
  const first = queue?.first;
  if (queue === undefined || first === undefined) return undefined;
  const own = queue.find(context.session)?.terms;
  if (own !== undefined && (own.mode !== terms.mode || own.permits !== terms.permits)) {
    return registryError(
      'lock-conflict',
      `session ${context.session} is in the queue of ${show(name)} as ${describe(own)} already: ` +
        `it must leave before it asks for ${describe(terms)}`,
    );
  }
  if (own !== undefined && own.delayMs < terms.delayMs) {
    return registryError(
      'lock-conflict',
      `session ${context.session} is in the queue of ${show(name)} with a lock-delay of ` +
        `${own.delayMs} ms already: it must leave before it asks for ${terms.delayMs} ms`,
    );
  }
  // A session has one entry, which was admitted by its own limit.
  const used = supports(context.state.level, 'mixedLimits') ? own : first.terms;
  if (used === undefined || used.limit === terms.limit) return undefined;
  return registryError(
    'lock-conflict',
    `${show(name)} is in use as ${describe(used)}, not as ${describe(terms)}`,
  );
}

function describe({ mode, permits, limit }: LockTerms): string {
  return mode === 'semaphore' ? `${permits} of ${limit} permits` : mode;
}

export function unlock(context: ExecutionContext, command: CommandOf<'unlock'>): RegistryResult {
  const { state, node } = context;
  const { name, session, token } = command;
  const queueEntry = state.store.locks.queue(name)?.find(session);
  if (queueEntry?.token !== token) {
    return (
      checkKey(name, state) ??
      notHeld(context, name, `session ${session} has no place with token ${token}`)
    );
  }
  // Not `session-expired`, which clients take for the end of the command's own session.
  if (queueEntry.entry.latest.expiresAt !== undefined && supports(state.level, 'entryDelays')) {
    const text = `lock ${show(name)} was lost with session ${session}`;
    return registryError('not-held', `${text}: only a break ends its lock-delay`);
  }
  state.store.remove(queueEntry.entry, 'request', node);
  return { type: 'done', revision: state.commit() };
}

export function breakLock(
  context: ExecutionContext,
  command: CommandOf<'breakLock'>,
): RegistryResult {
  const { state, node } = context;
  const { name, token, reason } = command;
  const { limits } = state;
  const rejection = checkLabel('reason', reason, limits);
  if (rejection !== undefined) return rejection;
  const queueEntry = state.store.locks.queue(name)?.heldWith(token);
  if (queueEntry === undefined) {
    return checkKey(name, state) ?? notHeld(context, name, `token ${token} is not its holder's`);
  }
  state.store.remove(queueEntry.entry, 'broken', node, reason);
  return { type: 'done', revision: state.commit() };
}

/** Returns an error unless a session holds the lock with this token. */
export function checkHeld(
  context: ExecutionContext,
  name: ByteString,
  token: FencingToken,
): RegistryError | undefined {
  if (context.state.store.locks.queue(name)?.heldWith(token) !== undefined) return undefined;
  return (
    checkKey(name, context.state) ?? notHeld(context, name, `token ${token} is not its holder's`)
  );
}

function notHeld(context: ExecutionContext, name: ByteString, why: string): RegistryError {
  const holder = context.state.store.locks.queue(name)?.first;
  const now =
    holder === undefined
      ? 'nobody holds it'
      : `session ${holder.session} holds it with token ${holder.token}`;
  return registryError('not-held', `lock ${show(name)}: ${why}; ${now}`);
}
