/**
 * Rejects the start of a restored store that would replace the state in its backups. The gate has
 * the same rule, but a node that has started can only keep away from the storage, and report that.
 */
import type { AutoBackups } from '../backups/index.ts';
import type { RecoveredLog } from '../log-store/index.ts';
import { findSeed, newClusterId, storedAgreement } from '../node/index.ts';
import { endOf, membershipsOf, OWN_SEED_ADDRESS } from '../replica/index.ts';

/** For a store on which no node has run yet. */
export async function checkRestoredSeed(backups: AutoBackups, log: RecoveredLog): Promise<void> {
  const seed = findSeed(log);
  // A seed that a process has written for its own bootstrap has passed the gate.
  if (seed === undefined || seed.peers.get(seed.id) === OWN_SEED_ADDRESS) return;
  // It was stopped in the bootstrap, and the backups may be those of its own cluster by now.
  if (storedAgreement(log.metadata) !== undefined) return;
  // The id that a bootstrap would give it shows the same origin, and is later than all others.
  const clusterId = newClusterId('', new Map(), seed, Number.MAX_SAFE_INTEGER);
  await backups.checkRestored(endOf(log, clusterId));
}

/** For any store of a node with fixed peers, which passes no gate before it starts. */
export async function checkRestoredStore(backups: AutoBackups, log: RecoveredLog): Promise<void> {
  await checkRestoredSeed(backups, log);
  await backups.checkRestored(endOf(log, membershipsOf(log).at(-1)?.clusterId ?? ''));
}
