/** Finds the smallest parts in which two values differ, and describes them. */
import { hexOf } from './contents.ts';

/** One field in which two values differ, with its text in each. */
export interface Difference {
  /** The field as a JavaScript expression, such as `state.jobs.get("j5").due`. */
  readonly path: string;
  readonly one: string;
  readonly other: string;
  /**
   * Set if the entries are equal but in another order. The texts are those of the first mismatch.
   */
  readonly isOrder?: true;
}

const MISSING = Symbol('missing');
const MAX_TEXT = 60;
/** How much equal text is shown before the position where two long texts differ. */
const BEFORE = 20;
const NAME = /^[\p{L}_$][\p{L}\p{N}_$]*$/u;

/**
 * Yields the differences between the decoded values, or between their bytes if the values show
 * none.
 */
export function* differencesOf(
  name: string,
  one: { readonly bytes: Uint8Array; readonly value: unknown },
  other: { readonly bytes: Uint8Array; readonly value: unknown },
): Generator<Difference, undefined> {
  if (Buffer.compare(one.bytes, other.bytes) === 0) return;
  let isFound = false;
  if (one.value !== undefined && other.value !== undefined) {
    for (const difference of partsOf(one.value, other.value, name)) {
      isFound = true;
      yield difference;
    }
  }
  if (!isFound) yield ofBytes(name, one.bytes, other.bytes);
}

function* partsOf(one: unknown, other: unknown, path: string): Generator<Difference, undefined> {
  if (Object.is(one, other)) return;
  const [left, right] = [entriesOf(one), entriesOf(other)];
  if (left === undefined || right === undefined || left.kind !== right.kind) {
    const texts = textsOf(one, other);
    if (texts[0] !== texts[1]) yield { path, one: texts[0], other: texts[1] };
    return;
  }
  let isEqual = true;
  for (const key of new Set([...left.entries.keys(), ...right.entries.keys()])) {
    const at = (entries: ReadonlyMap<unknown, unknown>): unknown =>
      entries.has(key) ? entries.get(key) : MISSING;
    const inner = pathOf(path, left.kind, key);
    for (const difference of partsOf(at(left.entries), at(right.entries), inner)) {
      isEqual = false;
      yield difference;
    }
  }
  if (isEqual) yield* orderOf([...left.entries.keys()], [...right.entries.keys()], path);
}

function* orderOf(
  left: readonly unknown[],
  right: readonly unknown[],
  path: string,
): Generator<Difference, undefined> {
  const position = left.findIndex((key, i) => key !== right[i]);
  if (position < 0) return;
  const [one, other] = textsOf(left[position], right[position]);
  yield { path, one, other, isOrder: true };
}

interface Entries {
  readonly kind: 'map' | 'list' | 'object';
  readonly entries: ReadonlyMap<unknown, unknown>;
}

function entriesOf(value: unknown): Entries | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  if (value instanceof Map) return { kind: 'map', entries: value };
  if (!Array.isArray(value)) return { kind: 'object', entries: new Map(Object.entries(value)) };
  const pairs = pairsOf(value);
  return pairs === undefined
    ? { kind: 'list', entries: new Map(value.entries()) }
    : { kind: 'map', entries: pairs };
}

function isPair(item: unknown): item is [string | number, unknown] {
  if (!Array.isArray(item) || item.length !== 2) return false;
  return typeof item[0] === 'string' || typeof item[0] === 'number';
}

/**
 * Converts a list of pairs with unique keys into a `Map`, since that is how maps are usually
 * serialized.
 */
function pairsOf(list: readonly unknown[]): ReadonlyMap<unknown, unknown> | undefined {
  if (list.length === 0 || !list.every(isPair)) return undefined;
  const map = new Map(list);
  return map.size === list.length ? map : undefined;
}

function pathOf(path: string, kind: Entries['kind'], key: unknown): string {
  if (kind === 'map') return `${path}.get(${JSON.stringify(key)})`;
  if (kind === 'list') return `${path}[${String(key)}]`;
  const name = String(key);
  return NAME.test(name) ? `${path}.${name}` : `${path}[${JSON.stringify(name)}]`;
}

/** Formats both values. Long texts are shown from shortly before their first difference. */
function textsOf(one: unknown, other: unknown): readonly [string, string] {
  const [left, right] = [textOf(one), textOf(other)];
  let same = 0;
  while (same < left.length && left[same] === right[same]) same += 1;
  const from = Math.max(left.length, right.length) <= MAX_TEXT ? 0 : Math.max(0, same - BEFORE);
  return [partOf(left, from), partOf(right, from)];
}

function partOf(text: string, from: number): string {
  const rest = text.slice(from, from + MAX_TEXT);
  return `${from > 0 ? '...' : ''}${rest}${from + MAX_TEXT < text.length ? '...' : ''}`;
}

function textOf(value: unknown): string {
  if (value === MISSING) return 'nothing';
  return JSON.stringify(value instanceof Map ? [...value] : value) ?? 'undefined';
}

function ofBytes(name: string, one: Uint8Array, other: Uint8Array): Difference {
  const least = Math.min(one.length, other.length);
  let position = 0;
  while (position < least && one[position] === other[position]) position += 1;
  const shown = (bytes: Uint8Array): string => {
    const rest = bytes.subarray(position, position + MAX_TEXT / 4);
    if (rest.length === 0) return 'nothing';
    const text = Buffer.from(rest).toString();
    return /^[\x20-\x7E]+$/.test(text) ? JSON.stringify(text) : hexOf(rest);
  };
  return { path: `${name} from byte ${position} on`, one: shown(one), other: shown(other) };
}

/** Formats a difference, such as `state.jobs.get("j5").due: 1 at n1, 2 at n2`. */
export function differenceText(
  { path, one, other, isOrder }: Difference,
  [first, second]: readonly [string, string],
): string {
  const what = isOrder === true ? `${path}, the same entries in another order` : path;
  const whose = isOrder === true ? 'first ' : '';
  return `${what}: ${whose}${one} ${first}, ${other} ${second}`;
}
