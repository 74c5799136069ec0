/** The texts of the gate. Only the log and errors have them, since they name the storage. */
import { HoldfastError, messageOf } from '../base/index.ts';
import type { Outsider, WaitReason } from './gate.ts';
import { ownerIdentifier, type Look } from './standing.ts';
import type { StorageWatch } from './storage-watch.ts';

export const TWO_CLUSTERS = 'See "Two clusters" in docs/operators/how-to/backup.md';

/** Returns '' for a wait that is about the peers, which the replica describes better. */
export function waitText(
  address: string,
  reason: WaitReason,
  watch: StorageWatch,
  failure: unknown,
): string {
  if (reason === 'storage') {
    return `it must look for a backup in ${address} first: ${messageOf(failure)}`;
  }
  if (reason === 'two-clusters') {
    return `${address} has the backups of another cluster than the survivors'. ${TWO_CLUSTERS}`;
  }
  if (reason === 'revert') return revertText(address, watch.last!);
  if (reason !== 'owner') return '';
  const { host, members = [] } = watch.last?.records[0] ?? {};
  const fact =
    `${address} belongs to a cluster on ${host}, whose leader this process does not find. It ` +
    'goes on once that has stopped with a final backup';
  if (!watch.isOwnerAlive) return fact;
  const rule =
    members.length === 0
      ? 'Processes beside it need its HOLDFAST_DATA'
      : 'Replicas beside it must reach it, with the same `discover` and secret';
  const deadlock =
    'If a deploy stops it only once this one is ready, each waits for the other: then stop it now';
  return `${fact}. That cluster still runs. ${rule}. ${deadlock}. See docs/reference/hosts.md`;
}

export function revertText(address: string, { records: [top] }: Look): string {
  const where = top?.host ? ` on ${top.host}` : '';
  return (
    `the last cluster${where} has saved no final backup, so ${address} may lack acknowledged ` +
    'writes. Start that cluster on its disks. If those are lost for good, give these writes up ' +
    `with \`holdfast snapshot revert ${address}\``
  );
}

/** Returns the error of a start, if no wait would mend this failure of the storage. */
export function unusableError(address: string, cause: unknown): HoldfastError | undefined {
  if (Object(cause).code !== 'invalid-argument') return undefined;
  const text = `cannot use the backups in ${address}: ${messageOf(cause)}`;
  return new HoldfastError('configuration-mismatch', text, { cause });
}

export function outsiderError(address: string, reason: Outsider, look: Look): HoldfastError {
  const { host, secrets, platform, environmentId } = look.records[0]!;
  const text = `${address} has the backups of a cluster on ${host}`;
  const own = 'give this one its own `backups` (HOLDFAST_BACKUPS)';
  const details = {
    restored:
      'and this store comes from a restore, which would replace their state. For a drill, ' +
      `${own}, or none. To replace that state, stop its cluster, and start all nodes once with ` +
      `HOLDFAST_ADOPTS=${ownerIdentifier(look)} (the option \`adopts\`)`,
    secret:
      `which shares no secret with this process. If that is another environment, ${own}. To ` +
      'replace a secret, deploy OLD,NEW, then NEW,OLD, then NEW. If the old secret is lost, or ' +
      `there was none, stop its cluster, and start once with HOLDFAST_ADOPTS=${secrets[0]} ` +
      '(the option `adopts`)',
    environment:
      `in another environment on ${platform}. If this one is a preview or staging, ${own}, or ` +
      'none. If the service has moved here, stop that cluster, and start once with ' +
      `HOLDFAST_ADOPTS=${environmentId} (the option \`adopts\`)`,
    preview: `and this process runs in the preview of a pull request: ${own}, or none`,
    drill:
      `and this process has \`restore\` (HOLDFAST_RESTORE) and no data. For a drill, ` +
      `${own}, or none. To go on from these backups, remove \`restore\``,
    development:
      `and this process seems to run in development: ${own}, or none. If it is meant to take ` +
      'these backups over, set NODE_ENV=production',
  };
  return new HoldfastError('configuration-mismatch', `${text}, ${details[reason]}`);
}
