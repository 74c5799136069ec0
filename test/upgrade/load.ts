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

/** Asks for what a lock guards; a read of a token too old answers null. */
export type AccessGuarded = (access: Access) => Promise<number | boolean | null>;

const MAX_PAUSE_MS = 20;
const LOOK_MS = 50;
const WATCHED = 'watched/';
const WATCHED_KEYS = [0, 1, 2, 3].map((i) => `${WATCHED}${i}`);
/** What one process writes is numbered from a place of its own. */
const NUMBERS_EACH = 1_000_000;

/** `number`: of the process. */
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
      // What the dead held is free again soon.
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

/** Not getting it in time fails with `lock-timeout`. */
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
 * Each client writes, and follows what all write in one watch from its first revision to the last.
 * Nobody compacts: a watch that cannot go on where it was has a gap.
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
      // The judge does not wait for ever for a client that is told no more.
      const isReported = (): boolean => last === undefined || (follower.from ?? 0) > last;
      while (!isReported()) await context.pause(LOOK_MS);
      await watching.stop();
    },
  };
}
