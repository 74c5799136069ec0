/** Describes why no order of the transactions exists. */
import { shown, type Anomaly } from './anomaly.ts';
import { WR, WW, type Edges } from './graph.ts';
import type { KeyHistory, Write } from './key-history.ts';
import type { LatePath } from './time-order.ts';
import { idOf, type Transaction } from './transaction.ts';
import type { Conflict } from './write-order.ts';

/** The maximum number of steps that a message lists. Further steps are only counted. */
const MAX_SHOWN = 12;

interface Step {
  readonly from: Transaction;
  readonly to: Transaction;
  readonly kind: number;
  /** The write that causes the dependency; undefined if only one process's call order does. */
  readonly cause: Write | undefined;
  /**
   * The transaction that wrote what `from` read, if only real time shows that its write precedes
   * `cause`.
   */
  readonly source?: Transaction | undefined;
}

/** The data from which the steps of a path are described. */
interface Known {
  readonly edges: Edges;
  readonly all: readonly Transaction[];
  readonly keys: ReadonlyMap<string, KeyHistory>;
}

/** Describes a cycle, starting at its transaction that was called first. */
export function cycleAnomaly(known: Known, cycle: readonly number[]): Anomaly {
  const { edges } = known;
  const last = cycle.findLastIndex((edge) => edges.to[edge]! < edges.transactions);
  const fromTransaction = [...cycle.slice(last + 1), ...cycle.slice(0, last + 1)];
  const steps = stepsOf(known, edges.to[cycle[last]!]!, fromTransaction);
  let begin = 0;
  for (const [i, { from }] of steps.entries()) {
    const first = steps[begin]!.from;
    const calledLater = from.operation.call - first.operation.call || from.at - first.at;
    if (calledLater < 0) begin = i;
  }
  const inOrder = [...steps.slice(begin), ...steps.slice(0, begin)];
  return { text: explanation(inOrder), transactions: inOrder.flatMap(namedIn) };
}

/** Describes a path to a transaction that had ended before the path's first transaction began. */
export function lateAnomaly(known: Known, { from, path }: LatePath): Anomaly {
  const steps = stepsOf(known, from, path);
  const [first, last] = [steps[0]!.from, steps.at(-1)!.to];
  const text = `${explanation(steps)}, but ${last.name} had ended before ${first.name} began`;
  return { text, transactions: steps.flatMap(namedIn) };
}

/** Describes writes for which every order fails, though the reads do not fix their order. */
export function writeOrderAnomaly({ pairs, transactions }: Conflict): Anomaly {
  const choices = pairs.slice(0, MAX_SHOWN).map((pair) => {
    const [a, b] = pair.map(({ first }) => first).toSorted((x, y) => x.at - y.at);
    return `whether ${a!.name} or ${b!.name} wrote ${pair[0].key} first`;
  });
  if (pairs.length > MAX_SHOWN) choices.push(`so on for ${pairs.length - MAX_SHOWN} more`);
  const names = [...transactions].toSorted((a, b) => a.at - b.at).map(({ name }) => name);
  const text = `${choices.join(', and ')}, the dependencies among ${names.join(', ')} are circular`;
  return { text, transactions: [...transactions, ...pairs.flat().map(({ first }) => first)] };
}

function namedIn({ from, to, source }: Step): readonly Transaction[] {
  return source === undefined ? [from, to] : [from, to, source];
}

function stepsOf({ edges, all, keys }: Known, start: number, path: readonly number[]): Step[] {
  const { to, kinds, causes } = edges;
  const steps: Step[] = [];
  let from = all[start]!;
  for (const edge of path) {
    // An edge into a junction is described together with the edge out of it.
    const next = all[to[edge]!];
    if (next === undefined) continue;
    const step = { from, to: next, kind: kinds[edge]!, cause: causes[edge] };
    steps.push({ ...step, source: olderSource(step, keys) });
    from = next;
  }
  return steps;
}

function olderSource(
  { from, to, kind, cause }: Step,
  keys: ReadonlyMap<string, KeyHistory>,
): Transaction | undefined {
  if (kind === WW || kind === WR || cause === undefined || cause.isAppend) return undefined;
  const [seen, replaced] = [readOf(from, cause.key), readOf(to, cause.key)];
  if (seen === null || idOf(seen) === idOf(replaced)) return undefined;
  return keys.get(cause.key)?.writes.get(idOf(seen))?.by;
}

/** Returns the value of the transaction's first read of `key`, or null. */
function readOf({ accesses }: Transaction, key: string): unknown {
  return accesses.find((access) => access.key === key && access.f === 'read')?.value ?? null;
}

function explanation(steps: readonly Step[]): string {
  const parts = steps.map((step) => {
    return `${step.from.name} comes before ${step.to.name} (${reasonOf(step)})`;
  });
  if (parts.length < 2) return parts.join('');
  const left = parts.length - MAX_SHOWN;
  if (left > 0) parts.splice(MAX_SHOWN - 1, left, `so on for ${left} more`);
  return `${parts.slice(0, -1).join(', ')}, and ${parts.at(-1)!}`;
}

function reasonOf({ from, to, kind, cause, source }: Step): string {
  if (cause === undefined) return `process ${to.operation.process} called them in this order`;
  const { key, value, isAppend } = cause;
  const wrote = isAppend ? 'appended' : 'wrote';
  if (kind === WW) return `${to.name} ${wrote} ${shown(value)} to ${key} later`;
  if (kind === WR)
    return `${to.name} read the ${shown(value)} that ${from.name} ${wrote} to ${key}`;
  const seen = shown(readOf(from, key));
  const missed = `${shown(value)} that ${to.name} ${wrote}`;
  if (source === undefined) return `${from.name} read ${key} as ${seen}, without the ${missed}`;
  const begun = `before ${to.name} began to write ${shown(value)}`;
  return `${from.name} read the ${seen} that ${source.name} wrote to ${key} ${begun}`;
}
