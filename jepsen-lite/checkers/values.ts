/** Access to the values of a history, which may be any JSON. */
import { canonicalText } from '../history/json.ts';
import type { Operation } from '../history/operation.ts';

/** A field of an operation's `value` or `output`; undefined if there is none. */
export function fieldOf(value: unknown, name: string): unknown {
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return undefined;
  return (value as Readonly<Record<string, unknown>>)[name];
}

export function numberOf(value: unknown, name: string): number | undefined {
  const field = fieldOf(value, name);
  return typeof field === 'number' ? field : undefined;
}

export function textFieldOf(value: unknown, name: string): string | undefined {
  const field = fieldOf(value, name);
  return typeof field === 'string' ? field : undefined;
}

/** The name of a session, a watch or the like, which may be text or a number. */
export function nameOf(value: unknown, name: string): string | undefined {
  const field = fieldOf(value, name);
  return typeof field === 'string' || typeof field === 'number' ? String(field) : undefined;
}

/** Identifies a call by its name and value, whichever client made it. */
export function calledWith({ f, value }: Operation): string {
  return canonicalText([f, value]);
}

/** Sorts operations by the time of their calls; those at one moment keep their order. */
export function byCall(operations: readonly Operation[]): Operation[] {
  return operations.toSorted((a, b) => a.call - b.call);
}

/** The time by which the operation had certainly ended; infinity if its outcome is unknown. */
export function endOf({ return: end }: Operation): number {
  return end ?? Infinity;
}

/** Groups operations by key; those without a key are under ''. */
export function byKey(operations: readonly Operation[]): Map<string, Operation[]> {
  const parts = new Map<string, Operation[]>();
  for (const operation of operations) {
    const part = parts.get(operation.key ?? '');
    if (part === undefined) parts.set(operation.key ?? '', [operation]);
    else part.push(operation);
  }
  return parts;
}
