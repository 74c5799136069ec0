import { ByteReader, bytesToByteString, ByteWriter, unreachable } from '../../base/index.ts';
import type { ExecutionContext } from '../execution-context.ts';
import type { KeyVersion } from '../store/key-version.ts';
import { registryError } from '../limit-checks.ts';
import { TREE_LOCK_KEY } from '../schema/reserved-keys.ts';
import type { TreeCommand } from '../schema/tree-types.ts';
import type { RegistryResult } from '../schema/types.ts';
import { NO_SESSION } from '../schema/basics.ts';

/**
 * Locks, updates or releases the hash trees. The lock is a record that the holder's session owns.
 * Like any other key, it is removed when the session ends or its TTL expires. Its value is the log
 * index that all trees must reflect.
 */
export function changeTree(context: ExecutionContext, command: TreeCommand): RegistryResult {
  if (context.session === 0) {
    return registryError(
      'invalid-argument',
      'hash trees are locked for a session, and none is named',
    );
  }
  const lock = context.state.store.find(TREE_LOCK_KEY)?.live;
  const locking = command.type === 'lockTree';
  if (lock === undefined) return locking ? moveTo(context) : rejected(context, 'not_locked', lock);
  if (lock.session !== context.session) {
    return rejected(context, locking ? 'locked' : 'not_allowed', lock);
  }
  switch (command.type) {
    case 'lockTree':
      return { type: 'treeLocked', revision: lock.modRevision, index: indexOf(lock) };
    case 'updateTree':
      return moveTo(context);
    case 'releaseTree':
      return release(context);
    default:
      return unreachable(command);
  }
}

/**
 * Takes or renews the lock of the hash trees, and advances this replica's tree to the current
 * state. Every replica does so at the same log index.
 */
function moveTo({ state, session, node, index }: ExecutionContext): RegistryResult {
  const { store, limits } = state;
  const stored = bytesToByteString(new ByteWriter().varint(index).finish());
  const expiresAt = store.time + limits.maxTreeLockMs;
  store.put({ key: TREE_LOCK_KEY, stored, session, expiresAt, node });
  const revision = state.commit();
  state.tree.advance();
  return { type: 'treeLocked', revision, index };
}

function release({ state, node }: ExecutionContext): RegistryResult {
  state.store.remove(state.store.find(TREE_LOCK_KEY)!, 'request', node);
  return { type: 'done', revision: state.commit() };
}

function rejected(
  { state }: ExecutionContext,
  why: 'locked' | 'not_locked' | 'not_allowed',
  lock: KeyVersion | undefined,
): RegistryResult {
  const holder = lock?.session ?? NO_SESSION;
  return { type: 'treeRefused', revision: state.store.revision, why, holder };
}

function indexOf(lock: KeyVersion): number {
  return new ByteReader(lock.value).varint();
}
