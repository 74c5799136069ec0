/**
 * Finds the simplest contradiction in a history of registers: a read that misses an earlier
 * acknowledged write, or that returns a value which was never written.
 */
import { byCall, byKey, endOf } from '../checkers/values.ts';
import { describeCall, short } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import type { Explanation } from '../simulation/run-record.ts';

const NS_PER_S = 1e9;
/** A shorter gap between a write and a read is described as "right after it". */
const LEAST_NS = 1e6;
const WRITES: ReadonlySet<string> = new Set(['put', 'cas', 'delete']);

export interface WrongRead {
  readonly message: string;
  /** The read, the write that it misses, and other writes that had not ended. */
  readonly operations: readonly Operation[];
  readonly explanations?: readonly Explanation[];
}

interface Found {
  readonly read: Operation;
  /**
   * The write that the read misses: the last one that ended before the read, and began after the
   * returned value was written.
   */
  readonly missed: Operation | undefined;
  /** Whether the read returned a value that was never written. */
  readonly isInvented: boolean;
  /** All calls of the key. */
  readonly part: readonly Operation[];
}

/**
 * Describes the stale read that followed its missed write most closely, since the least happened in
 * between. If there is none, describes the first read of a value that was never written. Reads that
 * may have seen a half-done write are chosen last.
 * @param isAlone whether there is a single node, so that data it does not show is lost
 */
export function wrongReadOf(
  history: readonly Operation[],
  isAlone: boolean,
): WrongRead | undefined {
  const parts = byKey(history.filter(({ type }) => type !== 'fail'));
  const all = [...parts.values()].flatMap(wrongReadsIn).toSorted(byPlainness);
  // Prefer a read without a concurrent write, during which a lost value looks like a half-written
  // one.
  const found = all.find((one) => halfDoneIn(one).length === 0) ?? all[0];
  if (found === undefined) return undefined;
  const { read, missed, isInvented } = found;
  const others = unfinishedIn(found);
  const halfDone = halfDoneIn(found);
  const isLost = isAlone && halfDone.length === 0 && !isBack(found);
  const text = isInvented
    ? `get returned ${short(read.output)}, which nothing wrote`
    : `${describeCall(missed!)} was acknowledged, ${isLost ? 'and is lost:' : 'but'} ` +
      `${laterText(found)} get returns ${shownText(read)}`;
  const operations = byCall([...(missed === undefined ? [] : [missed]), ...others, read]);
  const message = `${read.key}: ${text}`;
  if (halfDone.length === 0) return { message, operations };
  const names = halfDone.map(describeCall).join(', ');
  const underWay = `${names} ${halfDone.length === 1 ? 'was' : 'were'} under way`;
  return { message: `${message}, while ${underWay}`, operations, explanations: [HALF_DONE] };
}

const HALF_DONE: Explanation = {
  text: 'A read during a write may return the value before it or the one after it, nothing else.',
  details: [
    'If the program empties a file before it fills it anew, readers see the empty file. ' +
      'Let it write another file, and rename that.',
  ],
};

function wrongReadsIn(part: readonly Operation[]): readonly Found[] {
  const puts = part.filter(({ f, type }) => f === 'put' && type === 'ok');
  const isWhole = part.every(({ f }) => f === 'get' || WRITES.has(f));
  return part.flatMap((read): Found[] => {
    if (read.f !== 'get' || read.type !== 'ok') return [];
    const origins = part.filter((one) => wroteThat(one, read.output));
    const isInvented = read.output !== null && origins.length === 0;
    const lastEnd = Math.max(0, ...origins.map(endOf));
    const later = puts.filter((put) => put.call > lastEnd && put.return! < read.call);
    const missed = later.toSorted((a, b) => a.return! - b.return!).at(-1);
    const isWrong = isInvented ? isWhole : missed !== undefined;
    return isWrong ? [{ read, missed, isInvented, part }] : [];
  });
}

function byPlainness(a: Found, b: Found): number {
  const difference = Number(a.isInvented) - Number(b.isInvented);
  return difference || (a.isInvented ? a.read.call - b.read.call : gapOf(a) - gapOf(b));
}

/**
 * Returns the other writes that overlap the read, and those of unknown outcome called after the
 * missed write.
 */
function unfinishedIn({ read, missed, part }: Found): readonly Operation[] {
  const sinceNs = missed?.call ?? 0;
  return part.filter((one) => {
    if (!WRITES.has(one.f) || one === missed || one.call > read.return!) return false;
    return one.return === null ? one.call > sinceNs : one.return > read.call;
  });
}

function halfDoneIn(found: Found): readonly Operation[] {
  return unfinishedIn(found).filter((write) => mayShowHalf(write, found));
}

/** Whether the read may have seen this write half done: it was in progress, and the value fits. */
function mayShowHalf({ f, value, return: end }: Operation, { read, isInvented }: Found): boolean {
  if (end === null || f === 'delete') return false;
  const written = f === 'cas' ? (value as readonly unknown[])[1] : value;
  const { output } = read;
  if (isInvented || output === null) return true;
  return typeof written === 'string' && typeof output === 'string' && written.startsWith(output);
}

/** Whether a later read shows the write that this one misses. */
function isBack({ read, missed, part }: Found): boolean {
  return part.some(({ f, type, output, call }) => {
    return f === 'get' && type === 'ok' && call > read.return! && output === missed?.value;
  });
}

function gapOf({ read, missed }: Found): number {
  return read.call - missed!.return!;
}

function laterText(found: Found): string {
  const gap = gapOf(found);
  return gap < LEAST_NS ? 'right after it' : `${(gap / NS_PER_S).toFixed(3)} s later`;
}

function shownText({ output }: Operation): string {
  return output === null ? 'nothing' : `the older ${short(output)}`;
}

/** Whether the call may have written this value, or for null deleted the key. */
function wroteThat({ f, value }: Operation, output: unknown): boolean {
  if (f === 'delete') return output === null;
  return (f === 'cas' ? (value as readonly unknown[])[1] : f === 'put' ? value : {}) === output;
}
