/**
 * Reads a map in bounded pages. A cursor consists of keys, so it is valid on every replica, and a
 * page starts without scanning the entries before it.
 *
 * In a `StateMap` a deleted key no longer marks a position. So its cursor contains several keys of
 * the page, and the next page starts after the latest one that still exists. If none does, as in a
 * queue that was drained, it starts with the first entry.
 */
import { HoldfastError, MIB } from '../base/index.ts';
import type { Page } from '../client/machines/inspection.ts';
import { checkJsonLimits } from '../machine-state/json-limits.ts';
import { checkKey, compareKeys, keySize, type SortedKey } from '../machine-state/sorted-key.ts';
import type { SortedTable } from '../machine-state/sorted-table.ts';
import { Table, type StateKey } from '../machine-state/table.ts';

const MAX_ITEMS = 1_000;
/** The size limit of a page. The item that reaches the limit is still included. */
const MAX_PAGE_BYTES = MIB;
/**
 * The size limit of a cursor, which has to fit into a URL. Its first key is kept however long it
 * is.
 */
const MAX_CURSOR_BYTES = 1_000;

type Entries = Iterable<readonly [SortedKey, unknown]>;

/** @throws HoldfastError `invalid-argument` unless `request` is a `PageRequest` */
export function pageOf<Item>(
  table: Table | SortedTable,
  request: unknown,
  itemOf: (key: SortedKey, value: unknown) => Item,
): Page<Item> {
  const { after, limit } = Object(request) as Record<string, unknown>;
  if (typeof limit !== 'number' || limit < 1) {
    throw new HoldfastError('invalid-argument', 'the limit of a page must be at least 1');
  }
  const marks = after === undefined ? [] : keysIn(after);
  const entries =
    table instanceof Table ? inOrderAfter(table, marks) : sortedAfter(table, marks[0]);
  const items: Item[] = [];
  const keys: SortedKey[] = [];
  let bytes = 0;
  for (const [key, value] of entries) {
    const isFull = items.length >= Math.min(limit, MAX_ITEMS) || bytes >= MAX_PAGE_BYTES;
    if (isFull) return { items, next: cursorOf(keys) };
    const item = itemOf(key, value);
    bytes += JSON.stringify(item).length;
    items.push(item);
    keys.push(key);
  }
  return { items };
}

function inOrderAfter(table: Table, marks: readonly SortedKey[]): Entries {
  for (const mark of marks) {
    const entries = table.entriesAfter(mark as StateKey);
    if (entries !== undefined) return entries;
  }
  return table.entries();
}

function* sortedAfter(table: SortedTable, mark: SortedKey | undefined): Entries {
  for (const entry of table.ascending(mark, undefined)) {
    if (mark === undefined || compareKeys(entry[0], mark) > 0) yield entry;
  }
}

/** Builds a cursor from a page's keys: the last key, then the 2nd, 4th, 8th... from the end. */
function cursorOf(keys: readonly SortedKey[]): string {
  const marks: SortedKey[] = [];
  for (let back = 1, bytes = 0; back <= keys.length; back *= 2) {
    const key = keys.at(-back)!;
    bytes += keySize(key);
    if (back > 1 && bytes > MAX_CURSOR_BYTES) break;
    marks.push(key);
  }
  return JSON.stringify(marks);
}

function keysIn(cursor: unknown): readonly SortedKey[] {
  try {
    if (typeof cursor !== 'string') throw new TypeError('a cursor must be a string');
    checkJsonLimits(Buffer.from(cursor), 'the cursor', 2);
    const keys = JSON.parse(cursor) as SortedKey[];
    keys.forEach((key) => checkKey(key));
    return keys;
  } catch (cause) {
    const text = '`after` must be the cursor that the previous page returned as `next`';
    throw new HoldfastError('invalid-argument', text, { cause });
  }
}
