/** Reports that a function of the program has called a registry. */
import { AsyncLocalStorage } from 'node:async_hooks';

const listener = new AsyncLocalStorage<() => void>();

export function noticingCalls<T>(onCall: () => void, run: () => T): T {
  return listener.run(onCall, run);
}

export function noteCall(): void {
  listener.getStore()?.();
}
