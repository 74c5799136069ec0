/** Which transactions certainly took effect. */
import type { KeyHistory, Write } from './key-history.ts';
import { longestRead } from './reads.ts';
import { idOf, type Transaction } from './transaction.ts';

export type Committed = ReadonlySet<Transaction>;

/**
 * Returns the acknowledged transactions, and those of unknown outcome whose writes were read. The
 * rest count as aborted, since a write that no read shows explains nothing.
 * @param keys the keys whose reads can be trusted to show only committed values
 */
export function committedOf(all: readonly Transaction[], keys: Iterable<KeyHistory>): Committed {
  const committed = new Set(all.filter(({ operation }) => operation.type === 'ok'));
  for (const key of keys) {
    const longest = longestRead(key);
    for (const read of key.reads) {
      for (const value of read === longest ? read.values : read.values.slice(-1)) {
        const by = key.writes.get(idOf(value))?.by;
        if (by?.operation.type === 'info') committed.add(by);
      }
    }
  }
  return committed;
}

/** The last write to the key of each committed transaction. */
export function lastWrites({ writes }: KeyHistory, committed: Committed): Write[] {
  return [...writes.values()].filter(({ by, isReplaced }) => !isReplaced && committed.has(by));
}
