/** Derives from the reads of each key which transactions must come before which. */
import { endOf } from '../values.ts';
import { lastWrites, type Committed } from './committed.ts';
import { PROCESS, RW, RW_ON, WR, WW, type Graph } from './graph.ts';
import type { KeyHistory, Read, Write } from './key-history.ts';
import { longestRead } from './reads.ts';
import { countWhile } from './time-order.ts';
import { idOf, type Transaction } from './transaction.ts';

/**
 * Up to this many reader-writer pairs get an edge each; more are linked through a junction node.
 */
const FEW_PAIRS = 64;

/** @param committed the transactions that certainly took effect */
export function linkKey(graph: Graph, history: KeyHistory, committed: Committed): void {
  if (history.isList) linkList(graph, history, committed);
  else linkRegister(graph, history, committed);
}

/** The write of a value, if it was committed. Uncommitted writes are not part of the order. */
function writeOf({ writes }: KeyHistory, value: unknown, committed: Committed): Write | undefined {
  const write = writes.get(idOf(value));
  return write !== undefined && committed.has(write.by) ? write : undefined;
}

/**
 * Adds the edges of a list. Its longest read orders the appends that it shows; all other appends
 * come later.
 */
function linkList(graph: Graph, history: KeyHistory, committed: Committed): void {
  const values = longestRead(history)?.values ?? [];
  const order = values.map((value) => writeOf(history, value, committed));
  const shown = new Set(order);
  const unread = lastWrites(history, committed).filter((write) => !shown.has(write));
  let older: Write | undefined;
  for (const newer of order) {
    if (older !== undefined && newer !== undefined) graph.link(older.by.at, newer.by.at, WW, newer);
    older = newer ?? older;
  }
  if (older !== undefined) for (const one of unread) graph.link(older.by.at, one.by.at, WW, one);
  const whole: Read[] = [];
  for (const read of history.reads) {
    const newest = writeOf(history, read.values.at(-1), committed);
    if (newest !== undefined) graph.link(newest.by.at, read.by.at, WR, newest);
    const next = order[read.values.length];
    if (next !== undefined) graph.link(read.by.at, next.by.at, RW, next);
    else if (read.values.length === order.length) whole.push(read);
  }
  linkAll(graph, whole, unread);
}

/**
 * Adds the edges of a register. The initial value precedes all writes, and a value that a
 * transaction read precedes that transaction's write.
 */
function linkRegister(graph: Graph, history: KeyHistory, committed: Committed): void {
  const happened = lastWrites(history, committed);
  const readersOf = new Map<unknown, Read[]>();
  for (const read of history.reads) {
    const id = idOf(read.values[0]);
    const readers = readersOf.get(id);
    if (readers === undefined) readersOf.set(id, [read]);
    else readers.push(read);
    const source = writeOf(history, read.values[0], committed);
    if (source === undefined) continue;
    graph.link(source.by.at, read.by.at, WR, source);
    if (read.written !== undefined) graph.link(source.by.at, read.by.at, WW, read.written);
  }
  for (const [id, readers] of readersOf) {
    const later =
      id === undefined ? happened : readers.flatMap(({ written }) => (written ? [written] : []));
    linkAll(graph, readers, later);
  }
  linkAfterUpdates(graph, readersOf, happened);
}

/**
 * The chain of updates that begins at the initial value comes before all other writes. So do the
 * readers of its last update.
 */
function linkAfterUpdates(
  graph: Graph,
  readersOf: ReadonlyMap<unknown, readonly Read[]>,
  happened: readonly Write[],
): void {
  const lastOf = new Map(happened.map((write) => [write.by, write]));
  const updates = new Set<Transaction>();
  let [value, last]: [unknown, Read | undefined] = [undefined, undefined];
  for (;;) {
    const update = readersOf.get(value)?.find(({ written }) => written !== undefined);
    if (update === undefined || updates.has(update.by)) break;
    updates.add(update.by);
    last = update;
    value = idOf(lastOf.get(update.by)?.value);
  }
  if (last === undefined) return;
  const others = happened.filter(({ by }) => !updates.has(by));
  linkAll(graph, [last, ...(readersOf.get(value) ?? [])], others);
}

/** Adds `RW` edges that put each reader before each writer other than itself. */
function linkAll(graph: Graph, readers: readonly Read[], writers: readonly Write[]): void {
  if (readers.length * writers.length <= FEW_PAIRS) {
    for (const { by } of readers)
      for (const write of writers) graph.link(by.at, write.by.at, RW, write);
    return;
  }
  const writing = new Set(writers.map(({ by }) => by));
  const junction = graph.junction();
  for (const write of writers) graph.link(junction, write.by.at, RW_ON, write);
  let hasUpdate = false;
  for (const { by } of readers) {
    if (!writing.has(by)) graph.link(by.at, junction, RW, writers[0]);
    else if (!hasUpdate) {
      // Only the first reader that also writes is linked. A second one is a lost update, which is
      // detected separately.
      hasUpdate = true;
      for (const write of writers) graph.link(by.at, write.by.at, RW, write);
    }
  }
}

/**
 * In real-time order, a register's value is older than the writes of transactions that began after
 * its writer had ended. So its readers come before those transactions.
 */
export function linkInTime(
  graph: Graph,
  history: KeyHistory,
  committed: Committed,
  skewNs: number,
): void {
  const { reads, isList } = history;
  if (isList || reads.length === 0) return;
  const later = lastWrites(history, committed).toSorted(
    (a, b) => a.by.operation.call - b.by.operation.call,
  );
  const positionOf = new Map(later.map((write, position) => [write.by, position]));
  // Each junction leads to the write at its index, and to the next junction.
  const junctions = later.map(() => graph.junction());
  for (const [position, write] of later.entries()) {
    graph.link(junctions[position]!, write.by.at, RW_ON, write);
    if (position > 0) graph.link(junctions[position - 1]!, junctions[position]!, RW_ON, write);
  }
  const calls = later.map(({ by }) => by.operation.call);
  for (const { by, values } of reads) {
    const source = writeOf(history, values[0], committed);
    if (source === undefined) continue;
    let position = countWhile(calls, (call) => call <= endOf(source.by.operation) + skewNs);
    const own = positionOf.get(by);
    if (own !== undefined && own >= position) {
      // The junctions would lead the reader to its own write, so link the earlier writes one by
      // one. Stop after a write that ended before the reader began.
      for (; position < own; position++) {
        const write = later[position]!;
        graph.link(by.at, write.by.at, RW, write);
        if (endOf(write.by.operation) + skewNs < by.operation.call) break;
      }
      position = own + 1;
    }
    if (position < later.length) graph.link(by.at, junctions[position]!, RW, later[position]);
  }
}

/**
 * Adds edges between consecutive transactions of one process, which hold despite clock skew. Skips
 * pairs that the times already order, and transactions of zero duration, which are notes, not
 * calls.
 */
export function linkProcesses(graph: Graph, committed: Committed, skewNs: number): void {
  const calls = [...committed].filter(({ operation }) => operation.call !== operation.return);
  const lastOf = new Map<number, Transaction>();
  for (const next of calls.toSorted((a, b) => a.operation.call - b.operation.call)) {
    const { process, call } = next.operation;
    const last = lastOf.get(process);
    lastOf.set(process, next);
    if (last === undefined) continue;
    const end = endOf(last.operation);
    if (end <= call && call <= end + skewNs) graph.link(last.at, next.at, PROCESS, undefined);
  }
}
