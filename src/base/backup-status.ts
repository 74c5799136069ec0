/** The state of automatic backups, which the leader reports. */
export interface BackupStatus {
  /** Where they are saved. */
  readonly address: string;
  /** When the newest backup was taken, in ms since 1970; 0 if none is known. */
  readonly savedAt: number;
  /** For how long this leader has had changes that no backup has; 0 if it has none. */
  readonly lagMs: number;
  /** Why the last attempt has failed; '' if it has succeeded. */
  readonly problem: string;
  /** Names another cluster that owns the storage; '' if there is none. */
  readonly otherCluster: string;
  /** The newest file with the state of a cluster that had to yield; absent if there is none. */
  readonly yielded?: string;
}

export function yieldedText(file: string): string {
  const remedy = 'See "Two clusters" in docs/operators/how-to/backup.md';
  return `${file} has the state of a cluster whose last writes the backups may lack. ${remedy}`;
}

/** Returns a rounded age for people, such as `42 s` or `3 h`. */
export function ageText(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1_000));
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7_200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3_600)} h`;
}

export function lastBackupText({ savedAt, lagMs }: BackupStatus, now: number): string {
  if (savedAt === 0) return 'no backup is known';
  return `the last backup is ${ageText(now - savedAt)} old${lagMs > 0 ? '' : ', and up to date'}`;
}
