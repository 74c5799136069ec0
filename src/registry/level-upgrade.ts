/** Converts the state when the cluster's level rises; see `LEVELS`. */
import { supports } from '../base/index.ts';
import { storeEndDates } from './commands/login-expiry.ts';
import { parseQueueKey, queueEntryKey } from './schema/lock-queue-keys.ts';
import { LEVEL_KEY } from './schema/reserved-keys.ts';
import type { RegistryState } from './state.ts';
import { NO_SESSION, type Revision } from './schema/basics.ts';

/**
 * Brings the state to a higher level, in one revision. A cluster may rise by several levels at
 * once: the conversion of level N runs if the state was below N.
 */
export function raiseLevel(state: RegistryState, level: number): void {
  if (!supports(state.level, 'reservedQueueKeys')) moveQueueKeys(state);
  if (!supports(state.level, 'loginTerms') && supports(level, 'loginTerms')) storeEndDates(state);
  // Snapshots will have these digests, of which a replica may lack some after a restore.
  if (!supports(state.level, 'freshSnapshots')) state.machines.digests.replaceUnchecked([]);
  state.setLevel(level);
  recordLevel(state);
}

/**
 * Writes the level's record in a revision of its own. This also gives a new registry the revision
 * 1, at which it can be watched like any other.
 */
export function recordLevel(state: RegistryState): Revision {
  const session = NO_SESSION;
  const stored = String(state.level);
  state.store.put({ key: LEVEL_KEY, stored, session, expiresAt: undefined, node: '' });
  return state.commit();
}

/**
 * Moves lock queue entries from client keys to reserved keys. Holders, waiters and tokens stay the
 * same.
 */
function moveQueueKeys({ store }: RegistryState): void {
  const entries = Array.from(store.locks.queueEntries(), ({ entry }) => entry);
  entries.sort((a, b) => (a.key < b.key ? -1 : 1));
  store.locks.movedAt = store.nextRevision;
  for (const entry of entries) {
    const { name, session } = parseQueueKey(entry.key)!;
    store.move(entry, queueEntryKey(name, session));
  }
  store.locks.restoreOrder();
}
