/** Where a log stands among the epochs of a storage. */
import { isUnrelated, recoveryIn, replaces } from '../base/index.ts';
import { grewFrom, wasBootstrappedBy, type NodeId } from '../node/index.ts';
import type { LogPosition } from '../replica/index.ts';
import { seedDigestOf, type BackupFile, type Catalog } from './catalog.ts';
import { isUnserved, ownerOf, type Owner, type OwnerRecord } from './record.ts';

/** As long as the identifiers of secrets and environments, which `adopts` takes too. */
const IDENTIFIER_CHARS = 16;

/** What a storage has shown at one look. */
export interface Look extends Catalog {
  /** The latest records, the highest first, and that of the newest backup. Epochs are unique. */
  readonly records: readonly OwnerRecord[];
  /** The text of the highest record, which each heartbeat changes. */
  readonly text: string;
  /** Whether a heartbeat, claim or backup has come since this process first looked. */
  readonly hasChanged: boolean;
  /** For how long this process has seen that text, without a failed call. */
  readonly watchedMs: number;
}

/** `bootstrapper` is the `name` of the `GatedHost`, if the log is that process's own. */
export type Log = LogPosition & { readonly bootstrapper?: string | undefined };

export function lastEpoch({ records, backups }: Look): number {
  return Math.max(records[0]?.epoch ?? 0, backups[0]?.epoch ?? 0);
}

/** Whether a final backup ends the highest epoch. */
export function hasEnded({ records: [top], backups: [newest] }: Look): boolean {
  return newest?.isFinal === true && newest.epoch === top?.epoch;
}

/** Whether no cluster can have acknowledged a write in an epoch after this one. */
export function isUnservedSince(look: Look, epoch: number): boolean {
  const later = look.records.filter((one) => one.epoch > epoch);
  return later.length === lastEpoch(look) - epoch && later.every(isUnserved);
}

/** Returns who owns the highest epoch, if anybody does. */
export function lastOwner({ records: [top] }: Look): Owner | undefined {
  return top && ownerOf(top);
}

/** Returns the record of the log's epoch: the highest with its cluster, and no later term. */
export function recordOf({ records }: Look, log: Log | undefined): OwnerRecord | undefined {
  if (log === undefined) return undefined;
  const named = records.filter(({ clusterId }) => clusterId === log.clusterId);
  if (named.length > 0) return named.find(({ term }) => term <= log.term);
  return records.find(({ epoch, clusterId, replica, parent }) => {
    if (clusterId !== '' || parent === log.clusterId) return false;
    const isBegunWith = (id: string): boolean => wasBootstrappedBy(id, [replica as NodeId]);
    // The cluster of this claim has named itself later. Its bootstrapper may recover another.
    if (records.some((one) => one.epoch > epoch && isBegunWith(one.clusterId))) return false;
    return replica === log.bootstrapper || isBegunWith(log.clusterId);
  });
}

/** Whether the highest record is of the log's cluster, and comes from another copy of its store. */
export function isHeldElsewhere(look: Look, log: Log): boolean {
  const [top] = look.records;
  return !!top?.holder && top.holder !== log.bootstrapper && recordOf(look, log) === top;
}

/** Returns the record of the newest backup, if it shows whose that is. */
export function newestOwner({ records, backups: [newest] }: Look): OwnerRecord | undefined {
  const record = records.find(({ epoch }) => epoch === newest?.epoch);
  return record?.clusterId ? record : undefined;
}

/** Whether a later epoch than the log's has a backup. */
export function isOutdated(look: Look, log: Log): boolean {
  const own = recordOf(look, log);
  const owner = newestOwner(look);
  if (owner === undefined) return false;
  if (own !== undefined) return owner.epoch > own.epoch;
  // A cluster that a person has restored or recovered has no record yet.
  return !replaces(log.clusterId, owner.clusterId) || isOutlived(look, log);
}

/** Whether the cluster that a recovery has given up has gone on, which makes this one a copy. */
function isOutlived(look: Look, log: Log): boolean {
  return look.backups[0]!.savedAt > (recoveryIn(log.clusterId).recovery?.date ?? Infinity);
}

/**
 * Whether the log comes from a person's restore, and would supersede the newest backup. A recovery
 * of replicas goes on with the history of the backups, and so does a start from the newest.
 */
export function isRestoredBeside(look: Look, log: Log): boolean {
  const owner = newestOwner(look);
  if (owner === undefined || recordOf(look, log) !== undefined) return false;
  const isRecovered = recoveryIn(log.clusterId).recovery !== undefined;
  if (isRecovered || grewFrom(log.clusterId, seedDigestOf(look.backups[0]!))) return false;
  return replaces(log.clusterId, owner.clusterId);
}

/** Returns the value of `adopts` that gives up the cluster of the newest backup, or ''. */
export function ownerIdentifier(look: Look): string {
  return newestOwner(look)?.clusterId.slice(0, IDENTIFIER_CHARS) ?? '';
}

/** Whether the log has never had to do with the backups, as at a wrong address. */
export function isMisplaced(look: Look, log: Log): boolean {
  const owner = newestOwner(look);
  if (owner === undefined || recordOf(look, log) !== undefined) return false;
  return isUnrelated(owner.clusterId, log.clusterId);
}

/** Whether the newest backup is of the log's own cluster, and goes beyond the log. */
export function isBehind(look: Look, log: Log): boolean {
  return newestOwner(look)?.clusterId === log.clusterId && look.backups[0]!.index > log.index;
}

/** Returns the final backup of the log's epoch. */
function finalOf(look: Look, log: Log): BackupFile | undefined {
  const epoch = recordOf(look, log)?.epoch;
  const newest = look.backups.find((one) => one.epoch === epoch);
  return newest?.isFinal === true ? newest : undefined;
}

/** Whether the final backup of the log's epoch goes up to this index. */
export function hasFinalWith(look: Look, log: Log, index: number = log.index): boolean {
  return (finalOf(look, log)?.index ?? -1) >= index;
}

/** Whether a final backup has all acknowledged writes of the log. Its leader took no more. */
export function isSavedFinally(look: Look, log: Log): boolean {
  const final = finalOf(look, log);
  return final !== undefined && (final.index >= log.index || final.term >= log.term);
}

/** Whether a new cluster would gain nothing from a log that is not outdated. */
export function addsNothing(look: Look, log: Log): boolean {
  if (log.index === 0 || isSavedFinally(look, log)) return true;
  return newestOwner(look)?.clusterId === log.clusterId && look.backups[0]!.index >= log.index;
}

/** Whether a later epoch has begun with all acknowledged writes of this outdated log. */
export function isKept(look: Look, log: Log): boolean {
  const own = recordOf(look, log);
  if (log.index === 0 || (own !== undefined && isUnserved(own))) return true;
  const finalIndex = isSavedFinally(look, log) ? finalOf(look, log)!.index : Infinity;
  return look.records.some(({ epoch, clusterId, term, parent, keptIndex }) => {
    if (!look.backups.some((one) => one.epoch === epoch)) return false;
    // Under 0.8.0, the other of two voters may have continued alone.
    if (clusterId === log.clusterId) return term > log.term;
    return parent === log.clusterId && keptIndex >= Math.min(log.index, finalIndex);
  });
}
