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

/**
 * Throws the error, with the functions that await the caller in its stack. The stack is built when
 * it is read, since that costs more than a served call, and would deepen an overload.
 */
export function addCaller(error: unknown): never {
  if (!(error instanceof Error) || SHARED.has(error)) throw error;
  const here: { stack?: unknown } = {};
  Error.captureStackTrace(here, addCaller);
  const own = Object.getOwnPropertyDescriptor(error, 'stack') ?? {};
  const set = (value: unknown): unknown => {
    // This must not throw for an error that the program has frozen.
    Reflect.defineProperty(error, 'stack', { value, writable: true });
    return value;
  };
  const get = (): unknown => set(withCallers(own.get?.call(error) ?? own.value, here.stack));
  throw Object.defineProperty(error, 'stack', { get, set, configurable: true });
}

function withCallers(own: unknown, ofCaller: unknown): unknown {
  // `Error.prepareStackTrace` lets a program make a stack any value.
  if (typeof own !== 'string' || typeof ofCaller !== 'string') return own;
  const callers = ofCaller.split('\n').filter((line) => /^\s+at async /.test(line));
  const [head = '', ...frames] = own.split(/\n(?= +at )/);
  return [head, ...callers, ...frames.filter((line) => !callers.includes(line))].join('\n');
}

/** Creates an error without a stack trace, which is most of its cost. */
export function withoutStack<E extends Error>(create: () => E): E {
  const { stackTraceLimit } = Error;
  Reflect.set(Error, 'stackTraceLimit', 0);
  const error = create();
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  return error;
}
