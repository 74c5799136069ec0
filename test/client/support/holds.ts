/** Every way to hold a lock, behind one interface. */
import type { Registry, WithLockOptions } from '../../../src/client/index.ts';

export interface Held {
  readonly session: number;
  readonly token: number;
  /** Undefined for a put, which has no handle. */
  readonly signal: AbortSignal | undefined;
  end(): Promise<unknown>;
}

/** Resolves to the options with which calls share the locks of the registry's own session. */
export async function inOwnSession(registry: Registry): Promise<{ readonly session: number }> {
  return { session: (await registry.put('own', '', { ephemeral: true })).session! };
}

/** Resolves when the function of `withLock` runs. That function ignores its signal until `end`. */
export function running(registry: Registry, name: string, options: WithLockOptions): Promise<Held> {
  return new Promise((resolve, reject) => {
    const call: Promise<void> = registry.withLock(name, options, (lock) => {
      return new Promise<void>((done) => resolve({ ...lock, end: () => (done(), call) }));
    });
    call.catch(reject);
  });
}

function held({ session, token, signal }: Omit<Held, 'end'>, end: Held['end']): Held {
  return { session, token, signal, end };
}

async function leading(registry: Registry, name: string, options: object): Promise<Held> {
  const leadership = await registry.election(name).campaign('me', options);
  return held(leadership, () => leadership.resign());
}

/** The calls that open a session for their lock. */
export const HOLDS_WITH_SESSION: Record<string, (to: Registry, name: string) => Promise<Held>> = {
  withLock: (registry, name) => running(registry, name, {}),
  campaign: (registry, name) => leading(registry, name, {}),
  acquire: async (registry, name) => {
    const lock = await registry.acquire(name);
    return held(lock, () => lock.unlock());
  },
};

type TakeIn = (registry: Registry, name: string, session: number) => Promise<Held>;

/** The calls that take a lock in a given session. */
export const HOLDS_IN_SESSION: Record<string, TakeIn> = {
  withLock: (registry, name, session) => running(registry, name, { session }),
  campaign: (registry, name, session) => leading(registry, name, { session }),
  lock: async (registry, name, session) => {
    const lock = await registry.lock(name, { session });
    return held(lock, () => lock.unlock());
  },
  put: async (registry, name, session) => {
    const { lock } = await registry.put(name, 'v', { session, lock: true, ephemeral: true });
    return held({ ...lock!, signal: undefined }, () => registry.unlock(name, lock!));
  },
};
