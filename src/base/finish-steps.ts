/** Runs a generator to completion, without pausing at its `yield`s, and returns its result. */
export function finish<T>(steps: Iterator<undefined, T, undefined>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
