/** Copies a consensus core, so that several inputs can be tried on the same state. */
import type { Core } from '../../src/raft/core.ts';
import type { Raft } from '../../src/raft/index.ts';

/** A core whose private fields have ordinary names: see `expose-private-fields.ts`. */
export type OpenRaft = Raft & { readonly $core: Core };

/** An object that has one of these fields is immutable, so copies of a core share it. */
const CONSTANT = [
  'clusterId', // a membership
  'recorded', // an entry
  'electionTicks', // the options
  'from', // a message
];

/** Returns a deep copy, which shares only immutable objects with the original. */
export function copyOf<T>(value: T): T {
  return copied(value, new Map()) as T;
}

/** @param copies the objects copied so far, so that shared references stay shared */
function copied(value: unknown, copies: Map<object, unknown>): unknown {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value;
  const known = copies.get(value);
  if (known !== undefined) return known;
  if (Array.isArray(value)) {
    const copy: unknown[] = [];
    copies.set(value, copy);
    for (const one of value) copy.push(copied(one, copies));
    return copy;
  }
  if (value instanceof Map) {
    const copy = new Map<unknown, unknown>();
    copies.set(value, copy);
    for (const [key, one] of value) copy.set(key, copied(one, copies));
    return copy;
  }
  if (value instanceof Set) return new Set(value);
  return copiedObject(value, copies);
}

function copiedObject(value: object, copies: Map<object, unknown>): unknown {
  if (CONSTANT.some((name) => Object.hasOwn(value, name))) return value;
  const copy = Object.create(Object.getPrototypeOf(value) as object) as Record<string, unknown>;
  copies.set(value, copy);
  for (const [name, one] of Object.entries(value)) copy[name] = copied(one, copies);
  return copy;
}
