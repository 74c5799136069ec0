/** Finds the anomalies that reads alone reveal, without ordering the transactions. */
import { shown, type Anomaly, type Findings } from './anomaly.ts';
import type { KeyHistory, Misread, Read, Write } from './key-history.ts';
import { idOf, type Access } from './transaction.ts';

const PAST: Readonly<Record<Access['f'], string>> = {
  append: 'appended',
  write: 'written',
  read: 'read',
};

export function misread({ by, access, before }: Misread): Anomaly {
  const text =
    `${by.name} read ${shown(access.value)} in ${access.key}, after it had ` +
    `${PAST[before.f]} ${shown(before.value)} there`;
  return { text, transactions: [by] };
}

/** The longest read of a list. It determines the order of the elements. */
export function longestRead({ reads }: KeyHistory): Read | undefined {
  let longest = reads[0];
  for (const read of reads) if (read.values.length > longest!.values.length) longest = read;
  return longest;
}

export function findInReads(history: KeyHistory, findings: Findings): void {
  const longest = longestRead(history);
  if (longest === undefined) return;
  if (history.isList) {
    findTwice(longest, findings);
    findSkipped(history, longest, findings);
  }
  for (const read of history.reads) {
    const { by, key, values, future } = read;
    if (future !== undefined) {
      findings.add('future', () => {
        const text = `${by.name} read ${shown(future.value)} in ${key} before it wrote that`;
        return { text, transactions: [by] };
      });
    }
    // Shorter reads must be prefixes of the longest one, so only their last value is looked up.
    for (const value of read === longest ? values : values.slice(-1)) {
      findSource(read, value, history.writes.get(idOf(value)), findings);
    }
    if (history.isList && read !== longest) findOtherOrder(read, longest, findings);
    const newest = history.writes.get(idOf(values.at(-1)));
    if (newest === undefined || !newest.isReplaced || newest.by === by) continue;
    findings.add('G1b', () => {
      const later = `after which ${newest.by.name} wrote there again`;
      const text = `${by.name} read ${shown(newest.value)} in ${key}, ${later}`;
      return { text, transactions: [newest.by, by] };
    });
  }
  findLostUpdates(history, findings);
}

function findSource(
  { by, key }: Read,
  value: unknown,
  write: Write | undefined,
  findings: Findings,
): void {
  if (write === undefined) {
    findings.add('garbage', () => {
      const text = `${by.name} read ${shown(value)} in ${key}, which nobody wrote`;
      return { text, transactions: [by] };
    });
  } else if (write.by.operation.type === 'fail') {
    findings.add('G1a', () => {
      const writer = write.by.name;
      const aborted = `which ${writer} wrote, but ${writer} was aborted`;
      const text = `${by.name} read ${shown(value)} in ${key}, ${aborted}`;
      return { text, transactions: [write.by, by] };
    });
  }
}

function findTwice({ by, key, values }: Read, findings: Findings): void {
  const ids = values.map(idOf);
  const met = new Set<unknown>();
  const twice = ids.findIndex((id) => met.size === met.add(id).size);
  if (twice === -1) return;
  findings.add('duplicate', () => {
    const text = `${by.name} read ${shown(values[twice])} twice in ${key}`;
    return { text, transactions: [by] };
  });
}

/** A list has the appends of one transaction in the order of its steps, and skips none. */
function findSkipped({ writes }: KeyHistory, { by, key, values }: Read, findings: Findings): void {
  const met = new Set<Write | undefined>();
  for (const value of values) {
    const write = writes.get(idOf(value));
    met.add(write);
    const previous = write?.previous;
    if (previous === undefined || met.has(previous)) continue;
    findings.add('order', () => {
      const earlier = `the ${shown(previous.value)} that ${previous.by.name} had appended first`;
      const text = `${by.name} read ${shown(value)} in ${key}, but not after ${earlier}`;
      return { text, transactions: [previous.by, by] };
    });
  }
}

function findOtherOrder(read: Read, longest: Read, findings: Findings): void {
  const at = read.values.findIndex((value, i) => idOf(longest.values[i]) !== idOf(value));
  if (at === -1) return;
  findings.add('order', () => {
    const [one, other] = [read.values[at], longest.values[at]].map(shown);
    const text =
      `${read.by.name} read ${one} in place ${at + 1} of ${read.key}, where ` +
      `${longest.by.name} read ${other}, so neither list begins with the other`;
    return { text, transactions: [read.by, longest.by] };
  });
}

/** Two transactions that read the same value and both replaced it. */
function findLostUpdates({ reads }: KeyHistory, findings: Findings): void {
  const updates = new Map<unknown, Read>();
  for (const read of reads) {
    if (read.written === undefined) continue;
    const id = idOf(read.values.at(-1));
    const other = updates.get(id);
    if (other === undefined) updates.set(id, read);
    else findings.add('lost-update', () => lostUpdate(other, read));
  }
}

function lostUpdate(one: Read, other: Read): Anomaly {
  const [a, b] = [one.by.name, other.by.name];
  const was = one.written!.isAppend ? shown(one.values) : shown(one.values.at(-1) ?? null);
  const verb = one.written!.isAppend ? 'appended' : 'wrote';
  const text =
    `${a} and ${b} both read ${one.key} as ${was}, ` +
    `then ${a} ${verb} ${shown(one.written!.value)} ` +
    `and ${b} ${shown(other.written!.value)}: neither saw the other`;
  return { text, transactions: [one.by, other.by] };
}
