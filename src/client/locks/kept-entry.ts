import { HoldfastError, isRecovered, lineageOf } from '../../base/index.ts';
import type { QueueEntryRef } from '../../registry/schema/index.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { queuedToken } from './lock-reads.ts';

/** Whether a recovery may have kept this entry, which only a break removes before its TTL. */
export function mayBeKept({ link, sessions }: RegistryCalls, entry: QueueEntryRef): boolean {
  const { clusterId = '' } = link;
  const isOfFormer = isRecovered(clusterId) && entry.token < lineageOf(clusterId).bootstrappedAt;
  return isOfFormer && !sessions.isLeftToCluster(entry.session);
}

/** Breaks a kept entry. Fails as temporary while it waits, since only a holder can be broken. */
export async function breakKept(
  calls: RegistryCalls,
  { name, session, token }: QueueEntryRef,
  by: CallDeadline,
): Promise<void> {
  if ((await queuedToken(calls, name, session, by)) !== token) return;
  const command = { type: 'breakLock', name, token, reason: 'released after a recovery' } as const;
  await calls.propose(command, undefined, by, false).catch((error: HoldfastError) => {
    throw error.code === 'not-held' ? new HoldfastError('timeout', error.message) : error;
  });
}
