/** Validates what the user's `state` function returns. */
import { HoldfastError, isPromise } from '../base/index.ts';
import { isPlain } from './json.ts';
import { SortedMap } from './sorted-map.ts';
import { StateMap } from './state-map.ts';

export type Fields = Record<string, unknown>;

/**
 * Classes that are rejected as the state object, since a snapshot would miss their contents.
 * Subclasses are rejected too, even if they add properties.
 */
const COLLECTIONS = [StateMap, SortedMap, Map, Set, WeakMap, WeakSet, Date] as const;

/**
 * Calls `state`, and rejects a result with contents that a snapshot would miss.
 *
 * @throws HoldfastError `invalid-argument`
 */
export function firstState(create: () => object): Fields {
  const fields: unknown = create();
  if (isPromise(fields)) {
    // The promise is abandoned, so avoid an unhandled rejection.
    Promise.resolve(fields).catch(() => undefined);
    throw rejection('it returned a promise: it must not be async');
  }
  if (typeof fields !== 'object' || fields === null) {
    throw rejection('it must return an object with properties');
  }
  checkNoHiddenFields(fields);
  for (const [name, descriptor] of Object.entries(Object.getOwnPropertyDescriptors(fields))) {
    if ('value' in descriptor) continue;
    const remedy = 'compute it in `apply` or `query`, or make it a method of a class';
    throw rejection(`'${name}' is a getter or setter, and not kept: ${remedy}`);
  }
  return fields as Fields;
}

function checkNoHiddenFields(fields: object): void {
  const isCollection =
    ArrayBuffer.isView(fields) || COLLECTIONS.some((one) => fields instanceof one);
  const isOpen = Object.keys(fields).length > 0 || isPlain(Object.getPrototypeOf(fields));
  if (isOpen && !isCollection) return;
  const what = `an object of the class ${fields.constructor?.name}, whose contents are not kept`;
  const remedy = 'Return an object with properties, such as { items: new StateMap() }';
  throw rejection(`it returned ${what}. ${remedy}`);
}

function rejection(why: string): HoldfastError {
  return new HoldfastError('invalid-argument', `defineStateMachine: state: ${why}`);
}
