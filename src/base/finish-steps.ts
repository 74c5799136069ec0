/** Takes all steps of work that pauses at each `yield`, and returns its result. */
export function finish<T>(steps: Iterator<undefined, T, undefined>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
