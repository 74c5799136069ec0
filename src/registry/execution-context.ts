import type { Caller } from './machine-caller.ts';
import type { LockQueue } from './store/lock-queue.ts';
import { registryError, show } from './limit-checks.ts';
import type { RegistryState } from './state.ts';
import { ANY_TOKEN } from './schema/codec/fence.ts';
import type { FencingToken, KeyView, RegistryCommand, RegistryError } from './schema/types.ts';
import type { ByteString, SessionId } from './schema/basics.ts';

/** A command of one type. */
export type CommandOf<Type extends RegistryCommand['type']> = Extract<
  RegistryCommand,
  { readonly type: Type }
>;

/** The context in which a command is executed. */
export interface ExecutionContext {
  readonly state: RegistryState;
  /** The acting session, which is open; 0 for none. */
  readonly session: SessionId;
  readonly node: ByteString;
  /** The id of the login that sent the command. Defaults to `GUEST`, an anonymous client. */
  readonly login?: number;
  /** The command's log index. */
  readonly index: number;
  /** Whether the session caches the result for retries. */
  readonly keepsResult?: boolean;
  /**
   * Set if a machine's timer runs the command: the bytes of memory that the timer's record took.
   */
  readonly timerBytes?: number;
  /** The timer that runs the command, if any. */
  readonly timer?: Caller;
}

/**
 * Returns an error if the lock `name` prevents the acting session from writing that key.
 * @param fence the token with which that session must hold the lock
 */
export function checkNotLocked(
  context: ExecutionContext,
  name: ByteString,
  fence?: FencingToken,
): RegistryError | undefined {
  const queue = context.state.store.locks.queue(name);
  const token = fence === undefined ? undefined : queue?.granted.get(context.session)?.token;
  if (fence === ANY_TOKEN ? token === undefined : token !== fence) {
    const text = `lock ${show(name)} is lost, so its former holder cannot change its key`;
    const remedy = 'unlock it or return from withLock, take it again, and read the key again';
    return registryError('not-held', `${text}: ${remedy} (token ${fence} does not hold it)`);
  }
  if (queue?.first === undefined) return undefined;
  const mayWrite = queue.first.terms.mode !== 'shared' && queue.granted.has(context.session);
  return mayWrite ? undefined : lockedBy(queue);
}

/** The `locked` error, which names the lock holder. `queue` must not be empty. */
export function lockedBy(queue: LockQueue): RegistryError {
  const { key, granted } = queue;
  const { session, token, terms } = queue.first!;
  const others = granted.size === 1 ? '' : ` and ${granted.size - 1} more`;
  const how = terms.mode === 'exclusive' ? 'locked' : `locked (${terms.mode})`;
  return registryError(
    'locked',
    `${show(key)} is ${how} by session ${session} with token ${token}${others}`,
    granted.size === 1 ? { holder: session } : {},
  );
}

/** The key and its lock, including pending changes. */
export function viewOf(context: ExecutionContext, key: ByteString): KeyView {
  const { store } = context.state;
  return { record: store.find(key)?.live, lock: store.locks.holder(key) };
}
