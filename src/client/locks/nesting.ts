/**
 * Knows which functions of `withLock` a call is nested in, and rejects a call that waits for them.
 * docs/internals/decisions/lock-core.md has the reasons.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { HoldfastError } from '../../base/index.ts';
import type { ByteString, LockTerms } from '../../registry/schema/index.ts';
import type { WaitEnd } from '../time/waiting.ts';
import { sessionIdOf } from '../values/arguments.ts';
import type { Hold } from './hold.ts';
import type { LockRequest } from './lock-values.ts';
import type { Locks } from './locks.ts';

const MAX_FRAMES = 100;
/** How long a nested call waits for its function, which may not await it. */
const PATIENCE_MS = 10_000;

const context = new AsyncLocalStorage<readonly Hold[]>();
/** The holds of the running functions, each with its function's name in a stack trace. */
const frames = new Map<Hold, string>();

/** Returns the holds of the running functions that have led to the current call. */
export function outerHolds(): readonly Hold[] {
  return context.getStore()?.filter((hold) => frames.has(hold)) ?? [];
}

/** Awaits the function of these holds. */
export async function runUnder<T>(holds: readonly Hold[], body: () => Promise<T>): Promise<T> {
  const frame = `withLock(token ${holds[0]!.token})`;
  const named = Object.defineProperty(async () => await body(), 'name', { value: frame });
  for (const hold of holds) frames.set(hold, frame);
  try {
    return await context.run([...outerHolds(), ...holds], named);
  } finally {
    for (const hold of holds) frames.delete(hold);
  }
}

export class Nesting {
  readonly #locks: Locks;

  constructor(locks: Locks) {
    this.#locks = locks;
  }

  /**
   * Returns a check if the current call has one to await. With `wait` or `try` it ends by itself.
   * The check rejects with `lock-conflict` if the holding function awaits the call.
   */
  check(names: readonly ByteString[], request: LockRequest): Promise<void> | undefined {
    if (frames.size === 0) return undefined;
    if (request.waitMs !== undefined || request.options.try === true) return undefined;
    const holds = outerHolds().filter((one) => this.#isOf(one, names) && blocks(one, request));
    return holds.length === 0 ? undefined : rejectIfAwaited(holds);
  }

  /**
   * Ends the wait of a nested call if its function goes on holding the lock.
   * @returns a hint for `lock-timeout`, or undefined if the call is not nested
   */
  limit(
    name: ByteString,
    { waitMs }: LockRequest,
    outer: readonly Hold[],
    end: WaitEnd,
  ): string | undefined {
    const hold = outer.find((one) => this.#isOf(one, [name]));
    if (hold === undefined) return undefined;
    if (waitMs === undefined) {
      end.whenLasting(PATIENCE_MS, this.#locks.calls.environment, () => {
        if (!this.#isOf(hold, [name])) return;
        const remedy = 'To wait for longer, set `wait`';
        end.end(new HoldfastError('lock-conflict', `${nestedText(hold)}. ${remedy}`));
      });
    }
    return `; ${nestedText(hold)}`;
  }

  /** Whether the function still holds one of these locks, in this client. */
  #isOf(hold: Hold, names: readonly ByteString[]): boolean {
    const { home, name } = hold.entry;
    if (home.locks !== this.#locks || !names.includes(name)) return false;
    return frames.has(hold) && hold.lossError === undefined;
  }
}

async function rejectIfAwaited(holds: readonly Hold[]): Promise<void> {
  // The callers have awaited the call by then, also those that return its promise.
  await Promise.resolve().then(() => undefined);
  const awaiting = awaitingFunctions();
  const hold = holds.find((one) => frames.has(one) && awaiting.includes(frames.get(one)!));
  if (hold !== undefined) throw new HoldfastError('lock-conflict', nestedText(hold));
}

function nestedText({ name }: Hold): string {
  const text = `a call waits for lock '${name}' inside the function that holds it`;
  return `${text}: to take a lock again while you hold it, pass { session: lock.session }`;
}

function blocks(hold: Hold, { options: { session }, terms }: LockRequest): boolean {
  if (session !== undefined && sessionIdOf(session) === hold.session) return false;
  return !admitsBoth(hold.terms, terms);
}

function admitsBoth(held: LockTerms, asked: LockTerms): boolean {
  if (held.mode !== asked.mode) return false;
  return (
    asked.mode === 'shared' || (asked.limit > 0 && held.permits + asked.permits <= asked.limit)
  );
}

function awaitingFunctions(): readonly (string | null)[] {
  const { stackTraceLimit } = Error;
  const prepareStackTrace: unknown = Reflect.get(Error, 'prepareStackTrace');
  const here: { stack?: (string | null)[] } = {};
  Reflect.set(Error, 'stackTraceLimit', MAX_FRAMES);
  Reflect.set(Error, 'prepareStackTrace', (_: unknown, sites: NodeJS.CallSite[]) =>
    sites.map((site) => site.getFunctionName()),
  );
  Error.captureStackTrace(here);
  const { stack = [] } = here;
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
  return stack;
}
