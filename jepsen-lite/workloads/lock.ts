/** An exclusive lock and the counter it guards, with and without a fence. */
import type { Lock } from '../../src/client/index.ts';
import { fence, guardedCounter } from '../checkers/fence.ts';
import { lock } from '../checkers/lock.ts';
import { sessions } from '../checkers/sessions.ts';
import { GuardedCounter } from './guarded-counter.ts';
import { lockFinish, lockRounds, type LockPlan } from './lock-rounds.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const KEYS = ['lock/0', 'lock/1'];
/** The lock-delay, in ms, that the share `DELAYED` of acquisitions asks for. */
const LOCK_DELAY_MS = 1_500;
const DELAYED = 0.3;

export const lockWorkload: CreateWorkload = () => {
  const plan = planWith(true);
  return {
    name: 'lock',
    promise:
      'one holds a lock at a time, and a fenced counter loses no update even to a stalled one',
    trustsClocks: true,
    checkers: [lock, fence, guardedCounter, sessions],
    run: (context) => lockRounds(context, plan),
    finish: (context) => lockFinish(context, plan),
  };
};

/**
 * The same workload without a fence. Holders that pause for longer than their TTL still write, so
 * updates must be lost. This positive control passes if the checker finds that. If the checker
 * finds nothing, the control has not shown that it works, so the run is `unknown`.
 */
export const unfencedLockWorkload: CreateWorkload = () => {
  const plan = planWith(false);
  return {
    name: 'lock-unfenced',
    promise: 'without a fence a paused holder overwrites newer values, and the checker finds that',
    mustFail: guardedCounter.name,
    trustsClocks: true,
    checkers: [lock, guardedCounter, sessions],
    run: (context) => lockRounds(context, plan),
    finish: (context) => lockFinish(context, plan),
  };
};

function planWith(hasFence: boolean): LockPlan {
  const counters = new Map(KEYS.map((key) => [key, new GuardedCounter(hasFence)]));
  return {
    keys: KEYS,
    terms: (context) => (context.random() < DELAYED ? { lockDelay: LOCK_DELAY_MS } : {}),
    alone: {},
    use: (context, held, stall) => increment(context, counters.get(held.name)!, held, stall),
  };
}

/**
 * Reads the counter, pauses, and writes it back incremented. It deliberately does not check its
 * session after the pause: the fencing token must catch a stale holder.
 */
export async function increment(
  context: WorkloadContext,
  counter: GuardedCounter,
  { name: key, token }: Pick<Lock, 'name' | 'token'>,
  stall: () => Promise<void>,
): Promise<void> {
  const from = counter.read(token);
  const seen = { accepted: from !== undefined, value: from ?? null };
  context.note('guarded-read', { key, value: { token }, output: seen });
  if (from === undefined) return;
  await stall();
  const to = from + 1;
  const accepted = counter.write(token, to);
  context.note('guarded-write', { key, value: { token, from, to }, output: accepted });
}
