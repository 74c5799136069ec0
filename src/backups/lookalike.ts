/** A mistyped address looks unused, so that a cluster would begin empty beside its backups. */
import { editsBetween, HoldfastError } from '../base/index.ts';
import { ownerName } from './catalog.ts';
import type { BackupContext } from './context.ts';
import { recordIn } from './record.ts';
import type { BackupStorage } from './storage.ts';
import { TimedStorage } from './timed-storage.ts';

/** Numbers and single letters, as in `shop-2` and `shop-b`, count environments on purpose. */
const COUNTERS = /\d+|(?<![a-z])[a-z](?![a-z])/g;

/** Whether two names of folders differ by one slip of the hand. */
export function isLookalike(one: string, other: string): boolean {
  const a = one.toLowerCase();
  const b = other.toLowerCase();
  if (a === b) return one !== other;
  return editsBetween(a, b) === 1 && a.replace(COUNTERS, '#') !== b.replace(COUNTERS, '#');
}

/**
 * Call it before the first claim of a storage.
 * @throws HoldfastError `invalid-argument`
 */
export async function checkNotMistyped(context: BackupContext, signal: AbortSignal): Promise<void> {
  // This process may have permissions only for its own address.
  const others = (await context.lookalikes?.().catch(() => undefined)) ?? [];
  for (const other of others) {
    if (!(await isOfService(context, other, signal).catch(() => false))) continue;
    const fact = `it is unused, while ${other.address} has the backups of this service`;
    const remedy =
      'Correct the address (HOLDFAST_BACKUPS). For a new cluster, choose one that differs in ' +
      'more than one letter';
    throw new HoldfastError('invalid-argument', `${fact}. ${remedy}`);
  }
}

async function isOfService(
  { environment, clusterName, secrets = [] }: BackupContext,
  other: BackupStorage,
  signal: AbortSignal,
): Promise<boolean> {
  const storage = new TimedStorage(other, environment);
  const [epoch] = (await storage.catalog(signal)).owners;
  if (epoch === undefined) return false;
  const record = recordIn(epoch, await storage.readText(ownerName(epoch), signal));
  const sharesSecret = record.secrets.some((one) => secrets.includes(one));
  return record.clusterName === clusterName && (sharesSecret || record.secrets.length === 0);
}
