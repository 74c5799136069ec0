/**
 * What a recovery has kept. The new cluster's id records it, as hex digits at the end of its first
 * part, so spares know it too, and it outlasts the survivor. Earlier releases ignore these digits.
 */
import { RECOVERED_SEED } from './cluster-lineage.ts';
import type { Recovery } from './replica-status.ts';

const RECORDED = RegExp(`^[0-9a-f]{32}([0-9a-f]{11})([0-9a-f]{11})([0-9a-f]+)-${RECOVERED_SEED}-`);

export function withRecovery(clusterId: string, recovery: Recovery): string {
  const numbers = [recovery.date, recovery.keptDate, recovery.keptRevision];
  const digits = numbers.map((one) => Math.floor(one).toString(16).padStart(11, '0'));
  return clusterId.replace('-', `${digits.join('')}-`);
}

/** Returns the field `recovery` of a replica's status, if the cluster's id records one. */
export function recoveryIn(clusterId: string): { readonly recovery?: Recovery } {
  const [date, keptDate = 0, keptRevision = 0] =
    RECORDED.exec(clusterId)
      ?.slice(1)
      .map((digits) => Number.parseInt(digits, 16)) ?? [];
  return date === undefined ? {} : { recovery: { date, keptRevision, keptDate } };
}
