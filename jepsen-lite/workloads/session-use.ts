/** Opens, renews and closes sessions for workloads, and records that in the history. */
import type { Session } from '../../src/client/index.ts';
import type { WorkloadContext } from './workload.ts';

/** The TTL of the workloads' sessions: twice the registry's default minimum. */
export const TTL_MS = 2_000;
/**
 * How long a cluster may take to settle after everything is healed; checkers use the same margin.
 */
export const SETTLE_MS = 10_000;

export interface SessionChoice {
  /** Whether it is renewed in the background; if not, only by `renew`. */
  readonly keepAlive: boolean;
  readonly trapExits?: boolean;
  readonly ttlMs?: number;
}

export async function openSession(
  context: WorkloadContext,
  { keepAlive, trapExits = false, ttlMs = TTL_MS }: SessionChoice,
): Promise<Session | undefined> {
  return context.invoke(
    'open-session',
    { value: { ttlMs, trapExits } },
    () => context.registry.openSession({ ttl: `${ttlMs}ms`, keepAlive, trapExits }),
    (session) => ({ output: session.id }),
  );
}

/** Returns whether the renewal was confirmed. */
export async function renew(context: WorkloadContext, session: Session): Promise<boolean> {
  const value = { session: session.id };
  const renewed = await context.invoke('keep-alive', { value }, async () => {
    await session.keepAlive();
    return true;
  });
  return renewed === true;
}

export async function closeSession(context: WorkloadContext, session: Session): Promise<void> {
  await context.invoke('close-session', { value: { session: session.id } }, () => session.close());
}

/**
 * Whether the client may still believe that the session is open. It first lets overdue timers fire,
 * including the session's deadline after a process pause.
 */
export async function isPresumedOpen(context: WorkloadContext, session: Session): Promise<boolean> {
  await context.pause(0);
  return !session.signal.aborted;
}
