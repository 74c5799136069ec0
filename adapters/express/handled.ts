/** Returns the promise. Its rejection reaches a caller that awaits it, and ends no process. */
export function handled<Result>(result: Promise<Result>): Promise<Result> {
  result.catch(() => undefined);
  return result;
}
