/** The model of reads and conditions. */
import type { Condition, KeyRecord, Keys, Selection } from './calls.ts';
import { holdersOf, modeOf, type State } from './state.ts';

export function covers(keys: Keys, key: string): boolean {
  return typeof keys === 'string' ? key === keys : key >= keys.from && key < keys.to;
}

/** A record as calls return it: with the exclusive holder of its lock. */
export function viewOf(state: State, record: KeyRecord | undefined): unknown {
  if (record === undefined) return undefined;
  const holder = holdersOf(state, record.key).find(({ terms }) => modeOf(terms) === 'exclusive');
  return { ...record, lock: holder && { session: holder.session, token: holder.token } };
}

function order<T>(one: T, other: T): number {
  return Number(one > other) - Number(one < other);
}

/** Whole numbers come first, in their order. */
function orderOfValues(one: string, other: string): number {
  const [a, b] = [one, other].map((text) => (/^-?\d+$/.test(text) ? Number(text) : Infinity));
  return a === Infinity && b === Infinity ? order(one, other) : order(a, b);
}

function isWithin(revision: number, min = 0, max = Infinity): boolean {
  return revision >= min && revision <= max;
}

export function selected({ records }: State, selection: Selection): KeyRecord[] {
  const { prefix = '', start = '', end, after, sortBy = 'key', descending } = selection;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = selection;
  const sign = descending === true ? -1 : 1;
  const byField = (a: KeyRecord, b: KeyRecord): number =>
    sortBy === 'value' ? orderOfValues(a.value, b.value) : order(a[sortBy], b[sortBy]);
  return records
    .filter(({ key }) => key.startsWith(prefix) && key >= start && (end === undefined || key < end))
    .filter(({ key }) => after === undefined || order(key, after) === sign)
    .filter(({ modRevision }) => isWithin(modRevision, minModRevision, maxModRevision))
    .filter(({ createRevision }) => isWithin(createRevision, minCreateRevision, maxCreateRevision))
    .toSorted((a, b) => sign * byField(a, b) || order(a.key, b.key));
}

export function pageOf(state: State, selection: Selection): unknown {
  const { limit = Infinity, keysOnly } = selection;
  const all = selected(state, selection);
  const page = all.slice(0, limit).map((one) => (keysOnly ? { ...one, value: '' } : one));
  return { records: page.map((one) => viewOf(state, one)), more: all.length > limit };
}

const ORDERS = { equals: [0], notEquals: [-1, 1], lessThan: [-1], greaterThan: [1] };

export function isMet(state: State, condition: Condition): boolean {
  if (condition.type === 'held') {
    return state.entries.some(({ token }) => token === condition.token);
  }
  const records = state.records.filter(({ key }) => covers(condition.keys, key));
  if (!('operator' in condition)) return records.length > 0 === (condition.type === 'exists');
  const { type, operator, operand } = condition;
  const fits = (found: unknown): boolean => ORDERS[operator].includes(order(found, operand));
  if (records.length === 0) return type !== 'value' && fits(0);
  return records.every((one) => fits(one[type] ?? 0));
}
