/**
 * Runs one piece of code on storage that responds at once, and on storage that returns promises.
 * An `async` function would not do: a write to the memory store has to finish within its call, and
 * a driver may reuse the bytes of a read as soon as another call is made.
 */
import { isPromise } from '../base/index.ts';

/** The body of a function that waits with `yield* resultOf(...)`, in place of `await`. */
export type Awaiting<T> = Generator<Promise<unknown>, T, unknown>;

/** Gives the result of a call, and waits only if that is a promise. */
export function* resultOf<T>(result: T | Promise<T>): Awaiting<T> {
  return isPromise(result) ? ((yield result) as T) : result;
}

/** Runs `body` to its end. Returns a promise only if it had to wait. */
export function runAwaiting<T>(body: Awaiting<T>): T | Promise<T> {
  const step = body.next();
  return step.done === true ? step.value : resume(body, step.value);
}

async function resume<T>(body: Awaiting<T>, first: Promise<unknown>): Promise<T> {
  let pending = first;
  for (;;) {
    const step = await pending.then(
      (value) => body.next(value),
      (error: unknown) => body.throw(error),
    );
    if (step.done === true) return step.value;
    pending = step.value;
  }
}
