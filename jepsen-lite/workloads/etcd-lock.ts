/**
 * Locks that etcd clients build from keys, leases and transactions, and the counters that these
 * guard. No client trusts its clock: each reads whether it still holds the lock.
 */
import type { EtcdCalls } from '../etcd/calls.ts';
import { EtcdLock } from '../etcd/lock.ts';
import { fence, guardedCounter } from '../checkers/fence.ts';
import { lock } from '../checkers/lock.ts';
import { below, pick } from './random-choice.ts';
import { GuardedCounter } from './guarded-counter.ts';
import { increment } from './lock.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const KEYS = ['etcd-lock/0', 'etcd-lock/1'];
/** The shortest TTL that etcd allows. */
const TTL_S = 2;
const MAX_PAUSE_MS = 40;
const POLL_MS = 25;
const POLLS = 40;
/**
 * How often the final rounds poll for the lock: long enough for the leases of all departed clients
 * to expire.
 */
const LAST_POLLS = 1_000;
/** The share of holds that last longer than their lease. */
const STALLS = 0.05;
const STALL_MS = 1.5 * TTL_S * 1_000;

export const etcdLockWorkload: CreateWorkload = () => {
  const counters = new Map(KEYS.map((key) => [key, new GuardedCounter(true)]));
  const round = (context: WorkloadContext, key: string, polls: number): Promise<void> =>
    lockRound(context, { key, polls, counter: counters.get(key)! });
  return {
    name: 'etcd-lock',
    promise: 'one client of etcd holds a lock at a time, and a fenced counter loses no update',
    speaksEtcd: true,
    checkers: [lock, fence, guardedCounter],
    async run(context) {
      while (!context.stopped()) {
        await round(context, pick(context, KEYS), POLLS);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
    },
    async finish(context) {
      for (const key of [...KEYS, ...KEYS]) await round(context, key, LAST_POLLS);
    },
  };
};

interface Round {
  readonly key: string;
  readonly polls: number;
  readonly counter: GuardedCounter;
}

/**
 * Acquires, uses and releases the lock once. Each round has its own lease, so that a delayed
 * release cannot end a later hold.
 */
async function lockRound(context: WorkloadContext, { key, polls, counter }: Round): Promise<void> {
  const etcd: EtcdCalls = context.etcd!;
  const granted = await context.invoke(
    'grant',
    { value: { ttlMs: TTL_S * 1_000 } },
    () => etcd.call('LeaseGrant', { TTL: TTL_S }),
    ({ ID }) => ({ output: Number(ID) }),
  );
  if (granted === undefined) return;
  const value = { session: Number(granted.ID) };
  const pause = (): Promise<void> => context.pause(POLL_MS);
  const held = await context.invoke(
    'lock',
    { key, value },
    () => EtcdLock.take(etcd, { name: key, lease: granted.ID }, { polls, pause }),
    ({ token }) => ({ output: token }),
  );
  if (held === undefined) return;
  const stallMs = context.random() < STALLS ? STALL_MS : context.random() * MAX_PAUSE_MS;
  for (let step = 1 + below(context, 3); step > 0; step--) {
    await increment(context, counter, held, () => context.pause(stallMs));
    const isHeld = await context.invoke('holding', { key, value }, async () => {
      await held.check();
      return true;
    });
    if (isHeld === undefined) return;
  }
  await context.invoke('give-back', { key, value }, () => held.release());
}
