/**
 * Tests features that exist from cluster level 2 on: limits that change at run time, and keys with
 * the names that lock queue entries had at level 1. Below level 2, all of these calls are rejected.
 */
import type { Session } from '../../src/client/index.ts';
import { queueKey, type RegistryLimits, type SessionId } from '../../src/registry/index.ts';
import { lock } from '../checkers/lock.ts';
import { register } from '../checkers/register.ts';
import { revisions } from '../checkers/revisions.ts';
import { sessions } from '../checkers/sessions.ts';
import { below, pick } from './random-choice.ts';
import { isHeld, lockFinish, lockRounds, readQueue, take, type LockPlan } from './lock-rounds.ts';
import { readResult, writeResult } from './records.ts';
import { closeSession, openSession } from './session-use.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const LOCKS = ['levels/0', 'levels/1'];
/** Limits that this workload never reaches, with their defaults. */
const LIMITS: readonly (readonly [name: keyof RegistryLimits, usual: number])[] = [
  ['maxSessionEdges', 10_000],
  ['maxTableRecords', 100_000],
];
const PLAIN_KEY = 'levels/key';
const VALUES = 5;
const MAX_PAUSE_MS = 40;
/** How many of the keys written last are read again at the end of the run. */
const KEYS_KEPT = 5;
/** A lock that is held for a whole run, and the TTL of its session. */
const LASTING = { key: 'levels/lasting', ttlMs: 3_600_000 };

export const levelsWorkload: CreateWorkload = () => {
  const keys: string[] = [];
  let lasting: Session | undefined;
  const plan: LockPlan = {
    keys: LOCKS,
    terms: () => ({}),
    alone: {},
    use: async (context, { name, session }, stall) => {
      // The key that the holder's queue entry had at the first level.
      const key = queueKey(name, session as SessionId);
      const isKey = await put(context, key);
      if (isKey) keys.push(key);
      await stall();
      // If the put was rejected, the queue entry itself may have this key.
      if (isKey) await get(context, key);
    },
  };
  return {
    name: 'levels',
    promise:
      'limits change on all nodes at once, and keys that look like queue places are ordinary keys',
    trustsClocks: true,
    checkers: [register, revisions, lock, sessions],
    async setup(context) {
      // On a shared cluster the level may rise outside of this workload's turn.
      if (context.sharesCluster !== true) return;
      lasting = await openSession(context, { keepAlive: false, ttlMs: LASTING.ttlMs });
      if (lasting !== undefined) await take(context, LASTING.key, lasting, {}, { try: true });
    },
    run: (context, client) => (client % 2 === 0 ? limitRounds(context) : lockRounds(context, plan)),
    async finish(context) {
      for (const limit of LIMITS) {
        await setLimit(context, limit);
        await getLimit(context, limit);
      }
      // Gives the checkers something to check if the level never rose.
      await put(context, PLAIN_KEY);
      await get(context, PLAIN_KEY);
      for (const key of keys.slice(-KEYS_KEPT)) await get(context, key);
      await lockFinish(context, plan);
      if (lasting === undefined) return;
      await readQueue(context, LASTING.key);
      await isHeld(context, LASTING.key, lasting);
      await closeSession(context, lasting);
    },
  };
};

async function put(context: WorkloadContext, key: string): Promise<boolean> {
  const value = String(below(context, VALUES));
  const call = { key, value };
  const done = await context.invoke(
    'put',
    call,
    () => context.registry.put(key, value),
    writeResult,
  );
  return done !== undefined;
}

async function get(context: WorkloadContext, key: string): Promise<void> {
  await context.invoke('get', { key }, () => context.registry.get(key), readResult);
}

async function limitRounds(context: WorkloadContext): Promise<void> {
  while (!context.stopped()) {
    const limit = pick(context, LIMITS);
    if (context.random() < 0.4) await setLimit(context, limit);
    else await getLimit(context, limit);
    await context.pause(context.random() * MAX_PAUSE_MS);
  }
}

/** In the history, a limit is a register that holds the difference from its default. */
async function setLimit(
  context: WorkloadContext,
  [key, usual]: (typeof LIMITS)[number],
): Promise<void> {
  const value = 1 + below(context, VALUES);
  await context.invoke('put', { key, value }, () =>
    context.registry.limits.set({ [key]: usual + value }),
  );
}

async function getLimit(
  context: WorkloadContext,
  [key, usual]: (typeof LIMITS)[number],
): Promise<void> {
  await context.invoke(
    'get',
    { key },
    () => context.registry.limits.get(),
    (limits) => ({ output: limits[key] === usual ? null : limits[key] - usual }),
  );
}
