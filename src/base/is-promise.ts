/** Whether a value has a `then` method. This includes promises of another realm, such as Jest's. */
export function isPromise(value: unknown): value is Promise<unknown> {
  return typeof (value as Partial<Promise<unknown>> | null | undefined)?.then === 'function';
}
