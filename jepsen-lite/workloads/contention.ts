/**
 * Many callers in each client want the same few locks, in shared sessions and in their own. They
 * give up, ask again at once, and lose locks and sessions. Only simulated nodes run it.
 */
import type { Registry, Session } from '../../src/client/index.ts';
import { contention } from '../checkers/contention.ts';
import { callLocks, type Scene } from './contention/callers.ts';
import { abandonLock, breakLock, endSession, MISHAPS } from './contention/mishaps.ts';
import { pick } from './random-choice.ts';
import { acceptsNewestCall } from './registry.ts';
import { openSession, SETTLE_MS } from './session-use.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const PREFIX = 'contention/';
const CALLERS = 3;
/** The shared sessions outlast the faults, so that an entry which a client forgets stays. */
const LASTING = { keepAlive: true, ttlMs: 20_000 };
/** Locks get new names after this many rounds. A later call could remove a forgotten entry. */
const ROUNDS_OF_NAME = 6;
const POLL_MS = 500;
const MAX_PAUSE_MS = 200;

export const contentionWorkload: CreateWorkload = () => {
  const registries: Registry[] = [];
  const broken = new Set<string>();
  let rounds = 0;
  const sceneOf = (context: WorkloadContext, sessions: readonly Session[]): Scene => ({
    context,
    sessions,
    broken,
    other: pick(context, registries),
    name: `${PREFIX}${Math.floor(rounds / ROUNDS_OF_NAME)}`,
    ownName: `${PREFIX}own/${rounds++}`,
  });
  return {
    name: 'contention',
    promise: 'the cluster has an entry in a queue exactly while some caller wants it',
    trustsClocks: true,
    checkers: [contention],
    async run(context) {
      registries.push(context.registry);
      const sessions = await prepare(context, () => context.stopped());
      const repeat = async (act: (scene: Scene) => Promise<void>): Promise<void> => {
        while (!context.stopped()) {
          await act(sceneOf(context, sessions));
          await context.pause(context.random() * MAX_PAUSE_MS);
        }
      };
      await Promise.all([repeat(contend), repeat((scene) => pick(context, MISHAPS)(scene))]);
    },
    async finish(context) {
      const scene = sceneOf(context, await prepare(context, () => false));
      const calm = { ...scene, isCalm: true };
      await Promise.all([contend(calm), breakLock(calm), endSession(calm), abandonLock(calm)]);
      context.note('left', { output: await leftLocks(context) });
    },
  };
};

/** Waits for the level whose rules the checker has, and opens the shared sessions. */
async function prepare(context: WorkloadContext, isOver: () => boolean): Promise<Session[]> {
  const sessions: Session[] = [];
  while (sessions.length < 2 && !isOver()) {
    const session = (await acceptsNewestCall(context)) && (await openSession(context, LASTING));
    if (session) sessions.push(session);
    else await context.pause(POLL_MS);
  }
  return sessions;
}

async function contend(scene: Scene): Promise<void> {
  await Promise.all(Array.from({ length: CALLERS }, () => callLocks(scene)));
}

/** The locks that still have a queue when every lost session must have expired. */
async function leftLocks(context: WorkloadContext): Promise<readonly string[]> {
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const { locks } = await context.registry.locks({ prefix: PREFIX });
    const isOver = locks.length === 0 || waitedMs > LASTING.ttlMs + SETTLE_MS;
    if (isOver) return locks.map(({ name }) => name);
    await context.pause(POLL_MS);
  }
}
