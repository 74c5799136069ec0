/**
 * The names of the files in a storage, and which of them are kept. Later releases must read them.
 *
 *     owner-EPOCH.json                                    see `ownership.ts`
 *     20300131T020000Z-EPOCH-TERM-INDEX[-final].hfb.gz    a backup
 */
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

export interface Catalog {
  /** The newest first. No clock decides that. */
  readonly backups: readonly BackupFile[];
  /** The epochs that have a record of their owner, the highest first. */
  readonly owners: readonly number[];
}

const BACKUP = /^(\d{8}T\d{6}Z)-(\d+)-(\d+)-(\d+)(-final)?\.hfb\.gz$/;
const HOUR_MS = 3_600_000;
/** Kubernetes restarts a crashed container within five minutes. */
const RECENT_MS = HOUR_MS / 4;
const KEEP_NEWEST = 10;
/** The last backup is also kept of so many of the latest hours and days that have any. */
const KEEP_PERIODS = [
  { periodMs: HOUR_MS, count: 24 },
  { periodMs: 24 * HOUR_MS, count: 30 },
];

export function ownerName(epoch: number): string {
  return `owner-${epoch}.json`;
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
  return {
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

/** Counts the latest owners in a row, up to that of `epoch`, that have saved no final backup. */
export function recentCrashes(backups: Catalog['backups'], epoch: number, date: number): number {
  const newest = backups.slice(0, KEEP_NEWEST);
  const sound = newest.find(({ isFinal, savedAt }) => isFinal || savedAt < date - RECENT_MS);
  return epoch - ((sound ?? newest.at(-1))?.epoch ?? epoch);
}
