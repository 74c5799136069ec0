/** Groups the holds of locks into rows: one for each lock and holder. */
import type { LockHold } from '../../simulation/run-record.ts';
import { isLost } from '../hold-text.ts';

const MAX_ROWS = 24;

export interface HoldRow {
  readonly lock: string;
  readonly holder: string;
  readonly holds: readonly LockHold[];
}

export interface HoldRows {
  readonly shown: readonly HoldRow[];
  /** The number of rows, including those that are left out. */
  readonly count: number;
}

/** If there are too many rows, those of the locks that a holder lost come first. */
export function holdRowsOf(holds: readonly LockHold[]): HoldRows {
  const rows = new Map<string, HoldRow & { holds: LockHold[] }>();
  for (const hold of holds) {
    const { lock, holder } = hold;
    const key = JSON.stringify([lock, holder]);
    if (!rows.has(key)) rows.set(key, { lock, holder, holds: [] });
    rows.get(key)!.holds.push(hold);
  }
  const lost = new Set(holds.filter(isLost).map(({ lock }) => lock));
  const sorted = [...rows.values()].toSorted(
    (a, b) =>
      Number(lost.has(b.lock)) - Number(lost.has(a.lock)) ||
      a.lock.localeCompare(b.lock, 'en', { numeric: true }) ||
      a.holder.localeCompare(b.holder, 'en', { numeric: true }),
  );
  return { shown: sorted.slice(0, MAX_ROWS), count: sorted.length };
}
