/** What all transactions did with each key. Each value is written to a key only once. */
import { idOf, type Access, type Transaction } from './transaction.ts';

export interface Write {
  readonly by: Transaction;
  readonly key: string;
  readonly value: unknown;
  readonly isAppend: boolean;
  /** Whether the same transaction overwrote it, so that no other transaction may see this value. */
  isReplaced: boolean;
  /** The same transaction's write to the key before this one. */
  readonly previous: Write | undefined;
}

/** A transaction's read of what other transactions had written to a key. */
export interface Read {
  readonly by: Transaction;
  readonly key: string;
  /** The elements of a list, or the one value of a register; empty if nothing was there. */
  readonly values: readonly unknown[];
  /** The transaction's first write to the key after this read. */
  written: Write | undefined;
  /** A write that the read shows, though the transaction made it only later. */
  future?: Write;
}

export interface KeyHistory {
  readonly key: string;
  /** Whether the key is a list that is appended to. Otherwise each write replaces the value. */
  isList: boolean;
  readonly writes: Map<unknown, Write>;
  readonly reads: Read[];
}

/** A transaction that contradicts itself, whatever other transactions did. */
export interface Misread {
  readonly by: Transaction;
  readonly access: Access;
  /** The transaction's previous step on the same key. */
  readonly before: Access;
}

export interface Observations {
  readonly keys: ReadonlyMap<string, KeyHistory>;
  readonly misreads: readonly Misread[];
  /** Why the history cannot be checked, if so. */
  readonly unusable?: string;
}

export function observationsOf(transactions: readonly Transaction[]): Observations {
  const keys = new Map<string, KeyHistory>();
  const misreads: Misread[] = [];
  for (const by of transactions) {
    const unusable = collectWrites(by, keys);
    if (unusable !== undefined) return { keys, misreads, unusable };
  }
  for (const by of transactions) {
    if (by.operation.type === 'ok') collectReads(by, keys, misreads);
  }
  return { keys, misreads };
}

/**
 * Adds a transaction's writes to `keys`. Returns a reason if reads could not identify those writes.
 */
function collectWrites(by: Transaction, keys: Map<string, KeyHistory>): string | undefined {
  const last = new Map<string, Write>();
  for (const { f, key, value } of by.accesses) {
    let history = keys.get(key);
    if (history === undefined)
      keys.set(key, (history = { key, isList: false, writes: new Map(), reads: [] }));
    if (f === 'read') continue;
    const isAppend = f === 'append';
    const other = history.writes.get(idOf(value));
    if (other !== undefined) {
      const both = `${other.by.name} and ${by.name} both write ${JSON.stringify(value)} to ${key}`;
      return `${both}, so reads do not show whose it is`;
    }
    const [first] = history.writes.values();
    if (first !== undefined && first.isAppend !== isAppend) {
      const [appends, writes] = isAppend ? [by, first.by] : [first.by, by];
      return `${appends.name} appends to ${key}, but ${writes.name} writes it as a register`;
    }
    if (!isAppend && value === null) {
      return `${by.name} writes null to ${key}, which reads cannot distinguish from no value`;
    }
    const previous = last.get(key);
    const write = { by, key, value, isAppend, isReplaced: false, previous };
    history.isList = isAppend;
    if (previous !== undefined) previous.isReplaced = true;
    last.set(key, write);
    history.writes.set(idOf(value), write);
  }
  return undefined;
}

/** What a transaction knows of one key from its steps so far. */
interface Known {
  last: Access;
  readonly reads: Read[];
  readonly written: Write[];
}

function collectReads(
  by: Transaction,
  keys: ReadonlyMap<string, KeyHistory>,
  misreads: Misread[],
): void {
  const knownOf = new Map<string, Known>();
  for (const access of by.accesses) {
    const history = keys.get(access.key)!;
    const known = knownOf.get(access.key);
    if (known === undefined) {
      const first = { last: access, reads: [], written: [] };
      knownOf.set(access.key, first);
      follow(first, access, history, by);
      continue;
    }
    if (!follow(known, access, history, by)) misreads.push({ by, access, before: known.last });
    known.last = access;
  }
}

/**
 * Records one step of a transaction. Returns false for a read that contradicts its earlier steps.
 */
function follow(known: Known, { f, value }: Access, history: KeyHistory, by: Transaction): boolean {
  const { reads, written } = known;
  if (f !== 'read') {
    const write = history.writes.get(idOf(value))!;
    written.push(write);
    for (const read of reads) {
      read.written ??= write;
      if (shows(read.values, write)) read.future ??= write;
    }
    return true;
  }
  const whole = valuesOf(history, value);
  const others = withoutOwn(whole, written);
  if (others !== undefined) {
    // A register that the transaction has written reveals nothing about other transactions.
    if (written.length > 0 && !history.isList) return true;
    if (reads.length > 0 && areSame(others, reads.at(-1)!.values)) return true;
  }
  // Weak levels allow a read to miss the transaction's own writes, but its values are still
  // checked.
  const read = { by, key: history.key, values: others ?? whole, written: others && written[0] };
  history.reads.push(read);
  return reads.push(read) === 1 && others !== undefined;
}

function shows(values: readonly unknown[], write: Write): boolean {
  const id = idOf(write.value);
  return values.some((value) => idOf(value) === id);
}

function valuesOf({ isList, writes }: KeyHistory, value: unknown): readonly unknown[] {
  if (value === null) return [];
  const mayBeList = isList || writes.size === 0;
  return mayBeList && Array.isArray(value) ? (value as unknown[]) : [value];
}

/**
 * Strips the transaction's own writes from the end of `values`. Returns undefined if they are not
 * at the end, or also occur earlier.
 */
function withoutOwn(
  values: readonly unknown[],
  written: readonly Write[],
): readonly unknown[] | undefined {
  if (written.length === 0) return values;
  const own = written[0]!.isAppend ? written : written.slice(-1);
  const rest = values.length - own.length;
  if (rest < 0 || own.some((write, i) => idOf(write.value) !== idOf(values[rest + i]))) {
    return undefined;
  }
  const others = values.slice(0, rest);
  return own.some((write) => shows(others, write)) ? undefined : others;
}

/** Whether two lists have the same elements. */
function areSame(one: readonly unknown[], other: readonly unknown[]): boolean {
  return one.length === other.length && one.every((value, i) => idOf(value) === idOf(other[i]));
}
