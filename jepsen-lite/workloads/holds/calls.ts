/** The calls that take a lock, behind one interface. */
import { HoldfastError, unreachable } from '../../../src/base/index.ts';
import type { HeldLock, LockOptions, Registry } from '../../../src/client/index.ts';
import type { WithLockOptions } from '../../../src/client/index.ts';
import type { HoldCall } from '../../checkers/callers/records.ts';

/** The result of a call that has taken a lock. */
export interface Handle {
  readonly session: number;
  readonly token: number;
  /** Undefined for a put. */
  readonly signal: AbortSignal | undefined;
  /** Ends the hold in one of the ways that the API has; `choice` is from 0 to below 1. */
  end(choice: number): Promise<unknown>;
}

/** `ephemeral` is for a put, since a campaign rejects a key that outlasts its session. */
type TakeOptions = WithLockOptions & { readonly ephemeral?: boolean };

export function take(
  registry: Registry,
  call: HoldCall,
  key: string,
  { ephemeral = false, ...options }: TakeOptions,
): Promise<Handle> {
  switch (call) {
    case 'withLock':
      return enterFunction(registry, key, options);
    case 'acquire':
    case 'lock':
      return lock(registry, call, key, options);
    case 'putLock':
      return putLock(registry, key, { ...options, ephemeral });
    case 'campaign':
      return campaign(registry, key, options);
    default:
      return unreachable(call);
  }
}

/** Resolves when the function of `withLock` begins. That function runs until the handle's `end`. */
function enterFunction(registry: Registry, key: string, options: WithLockOptions): Promise<Handle> {
  return new Promise((resolve, reject) => {
    const body = ({ session, token, signal }: HeldLock): Promise<void> =>
      new Promise((returns, throws) => {
        const end = (choice: number): Promise<void> => {
          if (choice < 0.8) returns();
          else throws(new HoldfastError('aborted', 'the function throws'));
          return called;
        };
        resolve({ session, token, signal, end });
      });
    const called: Promise<void> = registry.withLock(key, options, body);
    called.catch(reject);
  });
}

async function lock(
  registry: Registry,
  call: 'acquire' | 'lock',
  key: string,
  options: LockOptions,
): Promise<Handle> {
  const held = await registry[call](key, options);
  const dispose = async (): Promise<void> => await held[Symbol.asyncDispose]();
  const ends = [() => held.unlock(), () => registry.unlock(key, held), dispose];
  const { session, token, signal } = held;
  const end = (choice: number): Promise<void> => ends[Math.floor(choice * ends.length)]!();
  return { session, token, signal, end };
}

async function putLock(
  registry: Registry,
  key: string,
  { session, ephemeral = false }: TakeOptions,
): Promise<Handle> {
  const options = { lock: true, ephemeral, ...(session !== undefined && { session }) };
  const held = (await registry.put(key, '0', options)).lock!;
  const end = (): Promise<void> => registry.unlock(key, held);
  return { ...held, signal: undefined, end };
}

async function campaign(registry: Registry, key: string, options: LockOptions): Promise<Handle> {
  const leadership = await registry.election(key).campaign('0', options);
  const { session, token, signal } = leadership;
  return { session, token, signal, end: () => leadership.resign() };
}

/** Resolves to undefined if the call fails with a `HoldfastError`. */
export async function attempt<T>(call: PromiseLike<T>): Promise<{ value: T } | undefined> {
  try {
    return { value: await call };
  } catch (error) {
    if (error instanceof HoldfastError) return undefined;
    throw error;
  }
}
