/** What clients do while nodes are replaced: workloads of `jepsen-lite`, and some like them. */
import { exactlyOnce } from '../../jepsen-lite/checkers/exactly-once.ts';
import { fence, guardedCounter } from '../../jepsen-lite/checkers/fence.ts';
import { lock } from '../../jepsen-lite/checkers/lock.ts';
import { revisions } from '../../jepsen-lite/checkers/revisions.ts';
import { sessions } from '../../jepsen-lite/checkers/sessions.ts';
import { watch } from '../../jepsen-lite/checkers/watch.ts';
import { inBackground } from '../../jepsen-lite/workloads/background.ts';
import { compareAndSwapWorkload } from '../../jepsen-lite/workloads/compare-and-swap.ts';
import { lockRounds, type LockPlan } from '../../jepsen-lite/workloads/lock-rounds.ts';
import { writeResult } from '../../jepsen-lite/workloads/records.ts';
import { setWorkload } from '../../jepsen-lite/workloads/set.ts';
import { WatchFollower } from '../../jepsen-lite/workloads/watch-follower.ts';
import type { Workload, WorkloadContext } from '../../jepsen-lite/workloads/workload.ts';
import type { Access } from './client-messages.ts';

/** Accesses the counter that a lock guards; a read with a stale token returns null. */
export type AccessGuarded = (access: Access) => Promise<number | boolean | null>;

const MAX_PAUSE_MS = 20;
const LOOK_MS = 50;
const WATCHED = 'watched/';
const WATCHED_KEYS = [0, 1, 2, 3].map((i) => `${WATCHED}${i}`);
/** Each process numbers its writes in its own range of this size. */
const NUMBERS_EACH = 1_000_000;

/** `number` identifies the process. */
export function workloadsOf(number: number, access: AccessGuarded): readonly Workload[] {
  const first = number * NUMBERS_EACH;
  return [
    compareAndSwapWorkload(first),
    setWorkload(first),
    lockWorkload(access),
    withLockWorkload(access),
    watchWorkload(first),
  ];
}

function lockWorkload(access: AccessGuarded): Workload {
  const plan: LockPlan = {
    keys: ['lock/0', 'lock/1'],
    terms: () => ({}),
    alone: {},
    use: (_context, { name, token }, stall) => increment(access, name, token, stall),
  };
  return {
    name: 'lock',
    promise: 'one holds a lock at a time, in processes of either release',
    trustsClocks: true,
    checkers: [lock, fence, guardedCounter, sessions],
    run: (context) => lockRounds(context, plan),
    async finish(context) {
      // The locks of dead holders must be free again soon.
      for (const key of plan.keys) await lockOnce(context, key, () => Promise.resolve());
    },
  };
}

/** The session is the registry's own, and renewed by it. */
function withLockWorkload(access: AccessGuarded): Workload {
  const key = 'with-lock/0';
  const round = async (context: WorkloadContext): Promise<void> => {
    const pause = (): Promise<void> => context.pause(context.random() * MAX_PAUSE_MS);
    await lockOnce(context, key, (token) => increment(access, key, token, pause));
    await pause();
  };
  return {
    name: 'with-lock',
    promise: 'what is done under `withLock` is done by one at a time',
    checkers: [guardedCounter, fence],
    run: async (context) => {
      while (!context.stopped()) await round(context);
    },
    finish: round,
  };
}

/** Fails with `lock-timeout` if the lock is not acquired in time. */
async function lockOnce(
  context: WorkloadContext,
  key: string,
  use: (token: number) => Promise<void>,
): Promise<void> {
  await context.invoke('with-lock', { key }, () =>
    context.registry.withLock(key, { wait: '10s' }, ({ token }) => use(token)),
  );
}

async function increment(
  access: AccessGuarded,
  key: string,
  token: number,
  stall: () => Promise<void>,
): Promise<void> {
  const from = await access({ key, token });
  if (typeof from !== 'number') return;
  await stall();
  await access({ key, token, change: { from, to: from + 1 } });
}

/**
 * Each client writes, and follows all writes in one watch from its first revision to the last.
 * Nothing is compacted, so a watch that cannot resume has a gap.
 */
function watchWorkload(first: number): Workload {
  let written = first;
  const put = async (context: WorkloadContext): Promise<number | undefined> => {
    const value = `v${written++}`;
    const key = WATCHED_KEYS[written % WATCHED_KEYS.length]!;
    const call = () => context.registry.put(key, value);
    return (await context.invoke('put', { key, value }, call, writeResult))?.modRevision;
  };
  return {
    name: 'watch',
    promise: 'a watch tells every change in order, once, whichever nodes it passes through',
    checkers: [watch, exactlyOnce, revisions],
    async run(context, client) {
      const follower = new WatchFollower(context, `${first}.${client}`, { prefix: WATCHED });
      const watching = inBackground(context, (signal) => follower.follow(signal, () => false));
      while (!context.stopped()) {
        await put(context);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
      const last = await put(context);
      // The parent process times out on a client that gets no more events.
      const isReported = (): boolean => last === undefined || (follower.from ?? 0) > last;
      while (!isReported()) await context.pause(LOOK_MS);
      await watching.stop();
    },
  };
}
