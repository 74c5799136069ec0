/**
 * Adds the caller's stack frames to errors. A network error is created long after the call, so its
 * own stack trace only shows the event loop.
 */

const SHARED = new WeakSet<object>();

/** Marks an error that many callers get, so that none of them is added to it. */
export function shared<E extends Error>(error: E): E {
  SHARED.add(error);
  return error;
}

/** Wraps a call so that its error's stack includes the awaiting functions. Costs about 50 ns. */
export function withCaller<T>(call: Promise<T>): Promise<T> {
  return call.catch(addCaller);
}

/** Throws the error, with the functions that await the caller in its stack. */
export function addCaller(error: unknown): never {
  if (SHARED.has(error as object)) throw error;
  const here: { stack?: unknown } = {};
  Error.captureStackTrace(here, addCaller);
  const { stack } = here;
  // Check the types, since `Error.prepareStackTrace` lets a program make `stack` any value.
  if (error instanceof Error && typeof error.stack === 'string' && typeof stack === 'string') {
    const callers = stack.split('\n').filter((line) => /^\s+at async /.test(line));
    const [head = '', ...frames] = error.stack.split(/\n(?= +at )/);
    const others = frames.filter((line) => !callers.includes(line));
    error.stack = [head, ...callers, ...others].join('\n');
  }
  throw error;
}

/** Creates an error without a stack trace, which is most of its cost. */
export function withoutStack<E extends Error>(create: () => E): E {
  const { stackTraceLimit } = Error;
  Reflect.set(Error, 'stackTraceLimit', 0);
  const error = create();
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  return error;
}
