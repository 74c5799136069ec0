/**
 * The names of the files in a storage, and which of them are kept. Later releases must read them.
 *
 *     owner-EPOCH.json                                    see `record.ts`
 *     20300131T020000Z-EPOCH-TERM-INDEX[-final].hfb.gz    a backup
 *     yielded-EPOCH-CLUSTER-INDEX.hfb.gz                  the state of a cluster that had to yield
 */
import { createHash } from 'node:crypto';
import type { StoredFile } from './storage.ts';

export interface BackupFile extends StoredFile {
  /** When its state was taken, in ms since 1970. */
  readonly savedAt: number;
  /** Counts the changes of the storage's owner. */
  readonly epoch: number;
  /** The position in the log of its state. */
  readonly term: number;
  readonly index: number;
  /** Whether its cluster stopped, and acknowledged no later write in this epoch. */
  readonly isFinal: boolean;
}

interface YieldedFile extends StoredFile {
  /** The storage's epoch when it was saved. */
  readonly epoch: number;
  /** The beginning of its cluster's id. */
  readonly cluster: string;
  readonly index: number;
}

export interface Catalog {
  /** The newest first. No clock decides that. */
  readonly backups: readonly BackupFile[];
  /** The epochs that have a record of their owner, the highest first. */
  readonly owners: readonly number[];
  /** The newest first. Only a person deletes them. */
  readonly yielded: readonly YieldedFile[];
}

const BACKUP = /^(\d{8}T\d{6}Z)-(\d+)-(\d+)-(\d+)(-final)?\.hfb\.gz$/;
const YIELDED = /^yielded-(\d+)-([\da-f]+)-(\d+)\.hfb\.gz$/;
const CLUSTER_CHARS = 12;
const HOUR_MS = 3_600_000;
export const KEEP_NEWEST = 10;
/** The last backup is also kept of so many of the latest minutes, hours and days with any. */
const KEEP_PERIODS = [
  { periodMs: HOUR_MS / 60, count: 10 },
  { periodMs: HOUR_MS, count: 24 },
  { periodMs: 24 * HOUR_MS, count: 30 },
];

export function ownerName(epoch: number): string {
  return `owner-${epoch}.json`;
}

export function yieldedName(epoch: number, clusterId: string, index: number): string {
  return `yielded-${epoch}-${clusterId.slice(0, CLUSTER_CHARS)}-${index}.hfb.gz`;
}

export function yieldedOf({ yielded }: Catalog, clusterId: string): Catalog['yielded'] {
  return yielded.filter(({ cluster }) => clusterId.startsWith(cluster));
}

export function backupName(file: Omit<BackupFile, keyof StoredFile>): string {
  const date = new Date(file.savedAt).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  return `${date}-${file.epoch}-${file.term}-${file.index}${file.isFinal ? '-final' : ''}.hfb.gz`;
}

/** Returns the digest in the id of a cluster that the gate has let begin from this backup. */
export function seedDigestOf({ name }: BackupFile): string {
  return createHash('sha256').update(name).digest('hex');
}

/** Ignores all other files. */
export function catalogOf(files: readonly StoredFile[]): Catalog {
  const backups = files.flatMap(({ name, bytes }): BackupFile[] => {
    const [, date = '', epoch, term, index, final] = BACKUP.exec(name) ?? [];
    const savedAt = Date.parse(date.replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'));
    const position = { epoch: Number(epoch), term: Number(term), index: Number(index) };
    return Number.isNaN(savedAt) ? [] : [{ name, bytes, savedAt, ...position, isFinal: !!final }];
  });
  const owners = files.flatMap(({ name }) => /^owner-(\d+)\.json$/.exec(name)?.[1] ?? []);
  const yielded = files.flatMap(({ name, bytes }): YieldedFile[] => {
    const [, epoch, cluster, index] = YIELDED.exec(name) ?? [];
    return cluster ? [{ name, bytes, epoch: Number(epoch), cluster, index: Number(index) }] : [];
  });
  return {
    yielded: yielded.toSorted((a, b) => b.epoch - a.epoch || b.index - a.index),
    backups: backups.toSorted(
      (a, b) => b.epoch - a.epoch || b.index - a.index || Number(b.isFinal) - Number(a.isFinal),
    ),
    owners: owners.map(Number).toSorted((a, b) => b - a),
  };
}

/** Returns the names of the files that the rule does not keep. Time alone outdates none. */
export function outdated({ backups, owners }: Catalog): string[] {
  const kept = new Set(backups.slice(0, KEEP_NEWEST));
  for (const { periodMs, count } of KEEP_PERIODS) {
    const periods = new Set<number>();
    for (const backup of backups) {
      const period = Math.floor(backup.savedAt / periodMs);
      if (!periods.has(period) && periods.add(period).size <= count) kept.add(backup);
    }
  }
  const others = backups.filter((backup) => !kept.has(backup));
  return [...others.map(({ name }) => name), ...owners.slice(KEEP_NEWEST).map(ownerName)];
}
