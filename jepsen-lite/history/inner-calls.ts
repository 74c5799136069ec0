/**
 * The calls to the cluster that a user's `invoke` consists of. They decide its outcome: the error
 * of the last call does not say whether an earlier one has had an effect.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Operation } from './operation.ts';

export interface InnerCall {
  /** The method, and its key or name: `put runs`. */
  readonly what: string;
  /** The result or the error's code, in a few words. */
  readonly outcome: string;
  /** False for a read, and for a write once it is known that it was not applied. */
  readonly mayHaveEffect: boolean;
}

/** At most this many calls of one operation are printed, the last ones. */
const MAX_SHOWN = 12;

const current = new AsyncLocalStorage<InnerCall[]>();
/** The lists of the functions that are running. Work that outlives its function is not recorded. */
const running = new Set<InnerCall[]>();
const lists = new WeakMap<object, readonly InnerCall[]>();

/** Returns a function that does the same as `call`, and collects its calls. Its timing is equal. */
export function collecting<T>(call: () => Promise<T>): () => Promise<T> {
  const list: InnerCall[] = [];
  const end = (): void => void running.delete(list);
  const collect = (): Promise<T> => {
    running.add(list);
    let result: Promise<T> | undefined;
    try {
      result = current.run(list, call);
      return result;
    } finally {
      Promise.resolve(result).then(end, end);
    }
  };
  lists.set(collect, list);
  return collect;
}

/** The calls so far of the collecting function that has led here; undefined if there is none. */
export function currentCalls(): InnerCall[] | undefined {
  const list = current.getStore();
  return list !== undefined && running.has(list) ? list : undefined;
}

/** Whether a function of `collecting` has made a call that had an effect, or may have one. */
export function mayHaveEffect(call: () => unknown): boolean {
  return lists.get(call)?.some((one) => one.mayHaveEffect) === true;
}

/** Lets `innerLines` print the calls of a function of `collecting` for this operation. */
export function keepInnerCalls(operation: Operation, call: () => unknown): Operation {
  const list = lists.get(call);
  if (list !== undefined) lists.set(operation, list);
  return operation;
}

/** One line for each call within an operation that has not succeeded. */
export function innerLines(operation: Operation): readonly string[] {
  const list = lists.get(operation) ?? [];
  const lines = list.slice(-MAX_SHOWN).map(({ what, outcome }) => `${what}: ${outcome}`);
  const earlier = list.length - lines.length;
  return earlier === 0 ? lines : [`... after ${earlier} more`, ...lines];
}
