/** Returns the result of `call`, or undefined if it throws. */
export function unlessThrows<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch {
    return undefined;
  }
}
