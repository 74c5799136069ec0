/** The state of the model, which shares no code with the registry. */
import type { Change, KeyRecord, LockTerms, Quota } from './calls.ts';

export interface QueueEntry {
  readonly key: string;
  readonly session: number;
  readonly token: number;
  readonly terms: LockTerms;
  /** The end of the lock-delay, once the session has expired. */
  readonly expiresAt?: number;
}

export interface State {
  records: readonly KeyRecord[];
  /** The entries of all locks, oldest first. */
  entries: readonly QueueEntry[];
  /** The entries that clients have made and not unlocked. One that is lost fences its key. */
  holds: readonly QueueEntry[];
  sessions: readonly number[];
}

export const EMPTY: Readonly<State> = { records: [], entries: [], holds: [], sessions: [] };

/** One call at one place in the order of revisions. */
export interface Trial {
  readonly before: Readonly<State>;
  readonly state: State;
  readonly stateAt: (revision: number) => Readonly<State>;
  readonly session: number;
  /** Those of the next revision, in case the call makes it. */
  readonly revision: number;
  readonly time: number;
  /** The call must fail with one of these codes, if there are any. */
  readonly errors: string[];
  /** The call may also fail with these, depending on what its client knows. */
  readonly excuses: string[];
}

export function recordOf({ records }: State, key: string): KeyRecord | undefined {
  return records.find((one) => one.key === key);
}

export function exceeds({ records }: State, quota: Quota): boolean {
  const counted = records.filter(({ key }) => key.startsWith(quota.prefix));
  const bytes = counted.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  return counted.length > quota.keys || bytes > quota.bytes;
}

export function modeOf({ limit, mode = 'exclusive' }: LockTerms): string {
  return limit === undefined ? mode : 'semaphore';
}

export function permitsOf({ limit, permits = 1 }: LockTerms): number {
  return limit === undefined ? 0 : permits;
}

/** Returns the longest beginning of a lock's queue whose entries can hold it together. */
export function holdersOf({ entries }: State, key: string): QueueEntry[] {
  const holders: QueueEntry[] = [];
  for (const entry of entries.filter((one) => one.key === key)) {
    if (holders.length > 0 && !admits(holders, entry.terms)) break;
    holders.push(entry);
  }
  return holders;
}

function admits(holders: readonly QueueEntry[], terms: LockTerms): boolean {
  const mode = modeOf(terms);
  if (holders.some((one) => modeOf(one.terms) !== mode || one.terms.limit === 1)) return false;
  if (terms.limit === undefined) return mode === 'shared';
  return holders.reduce((sum, one) => sum + permitsOf(one.terms), permitsOf(terms)) <= terms.limit;
}

export function changesBetween(before: State, after: State, cause: string): Change[] {
  const changes: Change[] = [];
  for (const record of after.records) {
    if (!before.records.includes(record)) changes.push({ type: 'put', key: record.key, record });
  }
  for (const { key } of before.records) {
    if (recordOf(after, key) === undefined) changes.push({ type: 'delete', key, cause });
  }
  const written = after.entries.filter((one) => !before.entries.includes(one));
  for (const { key, token, expiresAt } of written) {
    changes.push({ type: expiresAt === undefined ? 'joined' : 'delayed', key, token });
  }
  for (const { key, token } of before.entries) {
    const stays = after.entries.some((one) => one.token === token);
    if (!stays) changes.push({ type: 'left', key, token, cause });
  }
  return changes;
}
