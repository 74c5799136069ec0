/**
 * The names of the files in a storage, and which of them are kept. Later releases must read them.
 *
 *     owner-EPOCH.json                                    see `record.ts`
 *     quiet-EPOCH-HASH-N                                  a mark: N steps of that record's silence
 *     20300131T020000Z-EPOCH-TERM-INDEX[-final].hfb.gz    a backup
 *     yielded-EPOCH-CLUSTER-INDEX.hfb.gz                  the state of a cluster that had to yield
 */
import type { OwnerRecord } from './record.ts';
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
  readonly marks: readonly string[];
  /** The newest first. Only a person deletes them. */
  readonly yielded: readonly YieldedFile[];
}

const BACKUP = /^(\d{8}T\d{6}Z)-(\d+)-(\d+)-(\d+)(-final)?\.hfb\.gz$/;
const YIELDED = /^yielded-(\d+)-([\da-f]+)-(\d+)\.hfb\.gz$/;
const MARK = /^quiet-\d+-[\da-f]+-\d+$/;
const CLUSTER_CHARS = 12;
const HOUR_MS = 3_600_000;
/** Kubernetes restarts a crashed container within five minutes. */
const RECENT_MS = HOUR_MS / 4;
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

export function markPrefix(epoch: number, hash: string): string {
  return `quiet-${epoch}-${hash}-`;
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
    marks: files.map(({ name }) => name).filter((name) => MARK.test(name)),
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

/** Counts the latest clusters in a row, up to that of `epoch`, that have saved no final backup. */
export function recentCrashes(
  { backups, records }: Catalog & { readonly records: readonly OwnerRecord[] },
  epoch: number,
  date: number,
): number {
  const newest = backups.slice(0, KEEP_NEWEST);
  const sound = newest.find(({ isFinal, savedAt }) => isFinal || savedAt < date - RECENT_MS);
  const since = (sound ?? newest.at(-1))?.epoch ?? epoch;
  const resumed = records.filter((one, at) => {
    return one.epoch > since && one.clusterId && one.clusterId === records[at + 1]?.clusterId;
  });
  return epoch - since - resumed.length;
}
