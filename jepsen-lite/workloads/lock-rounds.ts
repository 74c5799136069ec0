/**
 * The common part of all lock workloads: acquire a lock, use it for a while, and then release or
 * abandon it.
 */
import {
  HoldfastError,
  type Lock,
  type LockOptions,
  type Session,
} from '../../src/client/index.ts';
import { below, pick } from './random-choice.ts';
import {
  closeSession,
  isPresumedOpen,
  openSession,
  renew,
  SETTLE_MS,
  TTL_MS,
} from './session-use.ts';
import type { WorkloadContext } from './workload.ts';

/** The lock options that a workload chooses. They are also recorded in the history. */
export type LockTerms = Pick<LockOptions, 'mode' | 'limit' | 'permits' | 'lockDelay'>;

export interface LockPlan {
  readonly keys: readonly string[];
  terms(context: WorkloadContext): LockTerms;
  /** The options for an exclusive hold. */
  readonly alone: LockTerms;
  /** Uses the lock, before and after a pause that may outlast the session. */
  use?(context: WorkloadContext, lock: Lock, stall: () => Promise<void>): Promise<void>;
}

const PATIENT_MS = 5_000;
const IMPATIENT_MS = 60;
const MAX_PAUSE_MS = 40;
const ROUNDS_PER_SESSION = 4;
/**
 * The share of rounds in which a holder without background renewal pauses for longer than its
 * session's TTL.
 */
const STALLS = 0.15;
const LONG_STALL_MS = 1.5 * TTL_MS;
/**
 * The share of rounds in which the machine of a holder with background renewal sleeps until its
 * session has ended. The holder must know that before it acts on the lock again.
 */
const SLEEPS = 0.04;
/** The share of rounds in which a client releases with an earlier token. */
const LATE_RELEASES = 0.15;
/** How many times the end of a run abandons a lock, to check that the next client gets it. */
const ABANDONED = 2;
const SETTLE_POLL_MS = 1_000;

/** Repeats rounds until the run is over. */
export async function lockRounds(context: WorkloadContext, plan: LockPlan): Promise<void> {
  while (!context.stopped()) {
    const keepAlive = context.random() < 0.5;
    const session = await openSession(context, { keepAlive });
    if (session === undefined) {
      await context.pause(MAX_PAUSE_MS);
      continue;
    }
    for (let round = 0; round < ROUNDS_PER_SESSION && !context.stopped(); round++) {
      await lockRound(context, plan, session, keepAlive);
      await context.pause(context.random() * MAX_PAUSE_MS);
      if (!session.signal.aborted) continue;
      // This renewal is rejected, which records in the history when the holder considered the
      // session lost.
      await renew(context, session);
      break;
    }
    // A session that is neither renewed nor closed ends by itself.
    if (keepAlive || context.random() < 0.8) await closeSession(context, session);
  }
}

async function lockRound(
  context: WorkloadContext,
  plan: LockPlan,
  session: Session,
  keepAlive: boolean,
): Promise<void> {
  const key = pick(context, plan.keys);
  if (context.random() < 0.15) await readQueue(context, key);
  if (!keepAlive && !(await renew(context, session))) return;
  const wait = pick(context, [PATIENT_MS, PATIENT_MS, PATIENT_MS, IMPATIENT_MS, 'try'] as const);
  const options = wait === 'try' ? { try: true } : { wait: keepAlive ? wait : IMPATIENT_MS };
  const lock = await take(context, key, session, plan.terms(context), options);
  if (lock === undefined) return;
  const value = { session: session.id };
  if (context.random() < LATE_RELEASES) await releaseLate(context, lock);
  const isLong = !keepAlive && context.random() < STALLS;
  const sleeps = keepAlive && context.random() < SLEEPS;
  const stall = async (): Promise<void> => {
    if (sleeps) await context.sleep?.(LONG_STALL_MS);
    await context.pause(isLong ? LONG_STALL_MS : context.random() * MAX_PAUSE_MS);
  };
  for (let step = 1 + below(context, 3); step > 0; step--) {
    if (!(await isHeld(context, key, session))) return;
    if (plan.use === undefined) await stall();
    else await plan.use(context, lock, stall);
    if (!keepAlive && !isLong) await renew(context, session);
  }
  if (!(await isHeld(context, key, session))) return;
  await context.invoke('unlock', { key, value }, () => lock.unlock());
}

/** Simulates a late release of an earlier hold, which must not end this one. */
async function releaseLate(context: WorkloadContext, lock: Lock): Promise<void> {
  const { name: key, session, token } = lock;
  const stale = { session, token: token - 1 };
  await context.invoke('late-unlock', { key, value: stale }, () =>
    context.registry.unlock(key, stale),
  );
}

/**
 * Returns whether the client still believes that it holds the lock, and records that in the
 * history.
 */
export async function isHeld(
  context: WorkloadContext,
  key: string,
  session: Session,
): Promise<boolean> {
  const isBelieved = await isPresumedOpen(context, session);
  context.note(isBelieved ? 'holding' : 'lost', { key, value: { session: session.id } });
  return isBelieved;
}

export async function take(
  context: WorkloadContext,
  key: string,
  session: Session,
  terms: LockTerms,
  waiting: LockOptions,
): Promise<Lock | undefined> {
  const mode = terms.limit === undefined ? terms.mode : 'semaphore';
  return context.invoke(
    'lock',
    { key, value: { session: session.id, ...terms, ...(mode !== undefined && { mode }) } },
    () => context.registry.lock(key, { session, ...terms, ...waiting }).catch(throwLockError),
    ({ token }) => ({ output: token }),
  );
}

/**
 * Rethrows an error of `lock`, but makes `not-held` fail the run: no client breaks locks here, so a
 * waiter can lose its queue entry only with its session.
 */
function throwLockError(error: unknown): never {
  if (!(error instanceof HoldfastError) || error.code !== 'not-held') throw error;
  throw new Error('a session lost its place in a queue, though no client broke the lock', {
    cause: error,
  });
}

export async function readQueue(context: WorkloadContext, key: string): Promise<void> {
  await context.invoke(
    'queue',
    { key },
    () => context.registry.lockQueue(key),
    (places) => ({ output: places.map(({ session, token, held }) => ({ session, token, held })) }),
  );
}

/**
 * Checks, after everything is healed, that a dead holder's lock becomes free in time, and that no
 * client that gave up is left in a queue.
 */
export async function lockFinish(context: WorkloadContext, plan: LockPlan): Promise<void> {
  context.note('healed', {});
  for (let i = 0; i < ABANDONED; i++) await outliveHolder(context, plan, pick(context, plan.keys));
  const gaveUp = await waitInVain(context, plan, pick(context, plan.keys));
  await settle(context, plan);
  for (const key of plan.keys) await readQueue(context, key);
  for (const session of gaveUp) await closeSession(context, session);
}

/**
 * Waits until an entry in a queue counts as an orphan. On a shared cluster, where idle time is much
 * of a run's cost, the wait ends once no entry is left that could become one.
 */
async function settle(context: WorkloadContext, { keys }: LockPlan): Promise<void> {
  const waitMs = SETTLE_MS + TTL_MS;
  if (context.sharesCluster !== true) return await context.pause(waitMs);
  for (let waitedMs = 0; waitedMs < waitMs; waitedMs += SETTLE_POLL_MS) {
    await context.pause(SETTLE_POLL_MS);
    const queues = await Promise.all(keys.map((key) => context.registry.lockQueue(key)));
    if (queues.flat().length === 0) return;
  }
}

/**
 * Lets one session time out waiting for a lock that another holds. Returns both still open, so that
 * an orphaned queue entry would show.
 */
async function waitInVain(
  context: WorkloadContext,
  plan: LockPlan,
  key: string,
): Promise<readonly Session[]> {
  const [holder, other] = [
    await openSession(context, { keepAlive: true }),
    await openSession(context, { keepAlive: true }),
  ];
  if (holder === undefined || other === undefined) return [];
  const lock = await take(context, key, holder, plan.alone, { wait: PATIENT_MS });
  const inVain = await take(context, key, other, plan.alone, { wait: IMPATIENT_MS });
  if (lock !== undefined) {
    const value = { session: holder.id };
    await context.invoke('unlock', { key, value }, () => lock.unlock());
  }
  if (inVain !== undefined) {
    const value = { session: other.id };
    await context.invoke('unlock', { key, value }, () => inVain.unlock());
  }
  return [holder, other];
}

/**
 * Pauses a lock holder in the middle of its work, until its session has expired and another client
 * has done the same work under the lock. Only a fencing token then stops the first holder from
 * finishing.
 */
async function outliveHolder(context: WorkloadContext, plan: LockPlan, key: string): Promise<void> {
  const dying = await openSession(context, { keepAlive: false });
  if (dying === undefined) return;
  const lock = await take(context, key, dying, plan.alone, { wait: TTL_MS / 2 });
  if (lock === undefined) return;
  context.note('abandoned', { key, value: { session: dying.id, ttlMs: TTL_MS } });
  const inherited = (): Promise<void> => inherit(context, plan, key);
  if (plan.use === undefined) await inherited();
  else await plan.use(context, lock, inherited);
}

async function inherit(context: WorkloadContext, plan: LockPlan, key: string): Promise<void> {
  const heir = await openSession(context, { keepAlive: true });
  if (heir === undefined) return;
  const options = { wait: TTL_MS + SETTLE_MS + PATIENT_MS };
  const lock = await take(context, key, heir, plan.alone, options);
  if (lock !== undefined) {
    await plan.use?.(context, lock, () => context.pause(0));
    const value = { session: heir.id };
    await context.invoke('unlock', { key, value }, () => lock.unlock());
  }
  await closeSession(context, heir);
}
