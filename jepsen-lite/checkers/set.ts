/** A set that only grows: `add` of an element, `read` of all of them. */
import { describeOperation } from '../history/describe.ts';
import { canonicalText } from '../history/json.ts';
import type { Operation } from '../history/operation.ts';
import { inversionOf } from './order-groups.ts';
import { inEach, ruleChecker, type Contradiction, type Rule } from './rules.ts';
import { byKey, endOf } from './values.ts';
import type { Checker } from './verdict.ts';

/** The operations of one set. Elements are identified by their JSON text. */
interface SetHistory {
  /**
   * For each element, the calls that may have added it: all but those that certainly had no effect.
   */
  readonly adds: ReadonlyMap<string, readonly Operation[]>;
  readonly reads: readonly SetRead[];
}
interface SetRead {
  readonly operation: Operation;
  readonly elements: readonly string[];
  readonly set: ReadonlySet<string>;
}

function viewOf(operations: readonly Operation[]): SetHistory {
  const adds = new Map<string, Operation[]>();
  const reads: SetRead[] = [];
  for (const operation of operations) {
    if (operation.f === 'add' && operation.type !== 'fail') {
      const element = canonicalText(operation.value ?? null);
      const before = adds.get(element);
      if (before === undefined) adds.set(element, [operation]);
      else before.push(operation);
    } else if (isRead(operation)) {
      const elements = listOf(operation.output).map((one) => canonicalText(one ?? null));
      reads.push({ operation, elements, set: new Set(elements) });
    }
  }
  reads.sort((a, b) => a.set.size - b.set.size || a.operation.call - b.operation.call);
  return { adds, reads };
}

function isRead({ f, type, output }: Operation): boolean {
  return f === 'read' && type === 'ok' && (output === null || Array.isArray(output));
}

function listOf(output: unknown): readonly unknown[] {
  return Array.isArray(output) ? (output as unknown[]) : [];
}

/** A read contains each element once. */
const once: Rule<SetHistory> = ({ reads }) => {
  for (const { operation, elements, set } of reads) {
    if (elements.length === set.size) continue;
    const twice = elements.find((one, i) => elements.indexOf(one) !== i);
    return contradiction(`${describeOperation(operation)} shows ${twice} twice`, operation);
  }
  return undefined;
};

/** Every element that is read was added. */
const noPhantom: Rule<SetHistory> = ({ adds, reads }) => {
  for (const { operation, elements } of reads) {
    const phantom = elements.find((one) => !adds.has(one));
    if (phantom === undefined) continue;
    const message = `${describeOperation(operation)} shows ${phantom}, which was never added`;
    return contradiction(message, operation);
  }
  return undefined;
};

function isRejected({ type, output }: Operation): boolean {
  return type === 'ok' && output === false;
}

/**
 * Returns the calls that may have been the first to add an element. If one returned `true`, only
 * that call.
 */
function mayBeFirst(all: readonly Operation[]): readonly Operation[] {
  const first = all.find(isAccepted);
  return first === undefined ? all.filter((one) => !isRejected(one)) : [first];
}

function isAccepted({ type, output }: Operation): boolean {
  return type === 'ok' && output === true;
}

/** If an add is rejected because the element exists, another call added it. */
const rejectedForOthers: Rule<SetHistory> = ({ adds }) => {
  for (const [element, all] of adds) {
    const others = all.filter((one) => !isRejected(one));
    for (const rejected of all) {
      if (!isRejected(rejected)) continue;
      if (others.some((other) => other.call <= rejected.return!)) continue;
      const message =
        `${describeOperation(rejected)} was rejected because ${element} exists, though no other ` +
        'call added it: its own first attempt did, and was not recognised';
      return contradiction(message, rejected);
    }
  }
  return undefined;
};

/** Only the first add of an element returns `true`. */
const acceptedOnce: Rule<SetHistory> = ({ adds }) => {
  for (const [element, all] of adds) {
    const first = all.find(isAccepted);
    if (first === undefined) continue;
    const other = all.find((one) => one !== first && (isAccepted(one) || endOf(one) < first.call));
    if (other === undefined) continue;
    const [a, b] = [describeOperation(first), describeOperation(other)];
    return contradiction(`${a} found ${element} missing, though ${b} added it too`, first, other);
  }
  return undefined;
};

/** The larger of two reads contains everything that the smaller one shows. */
const oneOrder: Rule<SetHistory> = ({ reads }) => {
  for (let i = 1; i < reads.length; i++) {
    const [smaller, larger] = [reads[i - 1]!, reads[i]!];
    const missing = smaller.elements.find((one) => !larger.set.has(one));
    if (missing === undefined) continue;
    const other = larger.elements.find((one) => !smaller.set.has(one));
    const [a, b] = [smaller.operation, larger.operation];
    const message =
      `${describeOperation(a)} shows ${missing} without ${other}, ` +
      `and ${describeOperation(b)} shows ${other} without ${missing}, so neither came first`;
    return contradiction(message, a, b);
  }
  return undefined;
};

/**
 * Given the rules above, the reads have one order. Each comes after the adds of its elements and
 * before all other adds. Call and return times must allow that order.
 */
const inTime: Rule<SetHistory> = ({ adds, reads }) => {
  const placed = new Set<string>();
  const groups: Operation[][] = [];
  let reading: Operation[] | undefined;
  let size = -1;
  for (const { operation, elements, set } of reads) {
    if (set.size !== size) {
      const added = elements.filter((one) => !placed.has(one));
      groups.push(added.flatMap((one) => firstAdd(adds.get(one)!)));
      for (const one of added) placed.add(one);
      reading = [];
      groups.push(reading);
      size = set.size;
    }
    reading?.push(operation);
  }
  const unread = [...adds].filter(([element]) => !placed.has(element));
  groups.push(unread.flatMap(([, all]) => all.filter(({ type }) => type === 'ok')));
  const inversion = inversionOf(groups);
  if (inversion === undefined) return undefined;
  return explain(inversion.first, inversion.second);
};

/**
 * Merges all adds of one element into one operation, with the earliest possible call and return.
 */
function firstAdd(all: readonly Operation[]): Operation[] {
  if (all.length === 1) return [...all];
  const first = mayBeFirst(all).reduce((least, one) => (one.call < least.call ? one : least));
  const end = all.reduce((least, one) => Math.min(least, one.return ?? Infinity), Infinity);
  return [{ ...first, return: end === Infinity ? null : end }];
}

function explain(first: Operation, second: Operation): Contradiction {
  const [a, b] = [describeOperation(first), describeOperation(second)];
  if (first.f === 'read' && second.f === 'add') {
    return contradiction(`${a} misses what ${b} had added before`, first, second);
  }
  if (first.f === 'read') {
    const missing = listOf(second.output).find(
      (one) => !listOf(first.output).some((other) => canonicalText(other) === canonicalText(one)),
    );
    const message = `${a} misses ${JSON.stringify(missing)}, which ${b} had shown before`;
    return contradiction(message, first, second);
  }
  if (second.f === 'read') {
    return contradiction(`${b} shows what ${a} added only later`, first, second);
  }
  const message = `a read shows what ${a} added, and misses what ${b} had added before that began`;
  return contradiction(message, first, second);
}

function contradiction(message: string, ...operations: Operation[]): Contradiction {
  return { message, operations };
}

export const set: Checker = ruleChecker({
  name: 'set',
  promise: 'later reads contain every acknowledged element, and only elements that were added',
  view: (history) => {
    const relevant = history.filter((one) => one.f === 'add' || isRead(one));
    const parts = [...byKey(relevant)].map(([key, part]) => [key, viewOf(part)] as const);
    return { parts: new Map(parts) };
  },
  takes: 'a completed read, or an add that was rejected because the element exists',
  couldFail: ({ parts }) =>
    [...parts.values()].some(
      ({ reads, adds }) => reads.length > 0 || [...adds.values()].flat().some(isRejected),
    ),
  rules: [once, noPhantom, rejectedForOthers, acceptedOnce, oneOrder, inTime].map(inEach),
  counts: ({ parts }) => {
    const all = [...parts.values()];
    const adds = all.reduce((sum, part) => sum + part.adds.size, 0);
    return { adds, reads: all.reduce((sum, part) => sum + part.reads.length, 0) };
  },
});
