/**
 * Remembers the holds of a client for which `unlock` was never called. The client itself forgets a
 * hold when its session ends, and a fault ends that of most forgotten holds.
 */
import type { Key, Lock, LockOptions } from '../../src/client/index.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import { encodeKey, textOf } from '../../src/client/values/records.ts';

type Take = (name: Key, options?: LockOptions) => Promise<Lock>;

/** Calls `after` with the arguments and the result of each call of a method. */
function observe<Method extends (...given: never[]) => unknown>(
  target: object,
  name: string,
  after: (result: ReturnType<Method>, ...given: Parameters<Method>) => void,
): void {
  const method: Method = Reflect.get(target, name);
  const value = (...given: Parameters<Method>): unknown => {
    const result = Reflect.apply(method, target, given);
    after(result, ...given);
    return result;
  };
  Object.defineProperty(target, name, { value, configurable: true, writable: true });
}

export class OpenHolds {
  readonly #holds = new Set<Lock>();

  constructor(registry: RegistryClient) {
    for (const method of ['lock', 'acquire']) {
      observe<Take>(registry, method, (taken, _name, options) => {
        // A program may release the locks of its own session by closing that.
        if (options?.session === undefined) taken.then(this.#add, () => undefined);
      });
    }
    observe<(name: Key) => Promise<void>>(registry, 'unlock', (_, name) => this.#forget(name));
  }

  get firstName(): string | undefined {
    const [first] = this.#holds;
    return first?.name;
  }

  readonly #add = (hold: Lock): void => {
    this.#holds.add(hold);
    observe(hold, 'unlock', () => this.#holds.delete(hold));
  };

  #forget(name: Key): void {
    if (this.#holds.size === 0) return;
    const text = textOf(encodeKey(name, 'name'));
    for (const hold of this.#holds) if (hold.name === text) this.#holds.delete(hold);
  }
}
