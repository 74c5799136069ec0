/** Groups a key's writes into chains, whose relative order no read reveals. */
import type { KeyHistory, Write } from './key-history.ts';
import { longestRead } from './reads.ts';
import { idOf, type Transaction } from './transaction.ts';

/**
 * Transactions that each read a key and replaced what the previous one had written. At snapshot
 * isolation and above, no other write comes between them. Most chains have one transaction.
 */
export interface Chain {
  readonly key: string;
  readonly first: Transaction;
  readonly last: Transaction;
  /** The transactions that read what `last` wrote. */
  readonly readers: readonly Transaction[];
}

/**
 * Returns the chains of a key. The key must have no lost update.
 * @param writes the last write to the key of each committed transaction
 */
export function chainsOf(history: KeyHistory, writes: readonly Write[]): Chain[] {
  const { key, isList, reads } = history;
  if (isList) {
    const shown = new Set(longestRead(history)?.values.map(idOf));
    const unread = writes.filter(({ value }) => !shown.has(idOf(value)));
    return unread.map(({ by }) => ({ key, first: by, last: by, readers: [] }));
  }
  const readersOf = new Map<Transaction, Transaction[]>(writes.map(({ by }) => [by, []]));
  const nextOf = new Map<Transaction, Transaction>();
  for (const { by, values, written } of reads) {
    const source = history.writes.get(idOf(values[0]))?.by;
    if (source === undefined) continue;
    if (written === undefined) readersOf.get(source)!.push(by);
    else nextOf.set(source, by);
  }
  const updates = new Set(nextOf.values());
  return writes
    .filter(({ by }) => !updates.has(by))
    .map(({ by: first }) => {
      let last = first;
      while (nextOf.has(last)) last = nextOf.get(last)!;
      return { key, first, last, readers: readersOf.get(last)! };
    });
}
