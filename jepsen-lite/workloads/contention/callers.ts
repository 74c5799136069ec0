/** One caller of the workload `contention`. */
import type { HeldLock, LockOptions, Registry, Session } from '../../../src/client/index.ts';
import { HoldfastError } from '../../../src/client/index.ts';
import { pick } from '../random-choice.ts';
import type { WorkloadContext } from '../workload.ts';

export interface Scene {
  readonly context: WorkloadContext;
  /** The sessions that the client's callers share. */
  readonly sessions: readonly Session[];
  /** Any client of the run. */
  readonly other: Registry;
  /** The lock that all clients want, and a name that no other round uses. */
  readonly name: string;
  readonly ownName: string;
  /** Each lock that some client has tried to break, with the session of its holder. */
  readonly broken: Set<string>;
  /** Whether all faults are over. */
  readonly isCalm?: boolean;
}

const CALLS = 2;
/** The terms of a lock's callers. Those in one list can share the lock, or wait for each other. */
const TERMS: readonly (readonly LockOptions[])[] = [
  [{}, {}, { lockDelay: 100 }],
  [{ mode: 'shared' }, { mode: 'shared' }, {}],
  [{ limit: 2 }, { limit: 3 }, { limit: 3, permits: 2 }],
];
/** A caller that misses its grant then never ends. */
const PATIENT = { wait: '1h' };
const MAX_HOLD_MS = 20;
const SHARES = { broken: 0.05, unawaited: 0.4 };

export async function callLocks(scene: Scene): Promise<void> {
  const { context, name } = scene;
  const terms = TERMS[name.charCodeAt(name.length - 1) % TERMS.length]!;
  const session = context.random() < 0.6 ? pick(context, scene.sessions) : undefined;
  const releases: Promise<unknown>[] = [];
  for (let left = CALLS; left > 0; left--) {
    const options = { ...pick(context, terms), ...drawPatience(scene) };
    const { released } = await hold(scene, session, options);
    if (context.random() < SHARES.unawaited) releases.push(released);
    else await released;
  }
  await Promise.all(releases);
}

function drawPatience({ context, isCalm }: Scene): LockOptions {
  const ms = Math.ceil(context.random() ** 2 * 100);
  const choices: readonly LockOptions[] = [PATIENT, PATIENT, { try: true }, { wait: ms }];
  // Final calls must have a known outcome.
  if (isCalm === true || context.random() < 0.7) return pick(context, choices);
  if (context.random() < 0.5) return { timeout: ms };
  const stop = new AbortController();
  void context.pause(ms).then(() => stop.abort());
  return { ...PATIENT, signal: stop.signal };
}

/** Takes the lock in one of three ways, uses it, and begins to release it. */
async function hold(
  scene: Scene,
  session: Session | undefined,
  terms: LockOptions,
): Promise<{ readonly released: Promise<unknown> }> {
  const { context, name: key } = scene;
  const { registry } = context;
  const options = { ...terms, ...(session && { session }) };
  const use = async (lock: HeldLock): Promise<void> => {
    await useLock(scene, lock, session === undefined);
    noteLoss(scene, session, lock.signal.reason);
  };
  const noted = (error: unknown): never => {
    noteLoss(scene, session, error);
    throw error;
  };
  const way = pick(context, ['withLock', 'lock', session ? 'lock' : 'acquire'] as const);
  if (way === 'withLock') {
    await context.invoke(way, { key }, () => registry.withLock(key, options, use).catch(noted));
    return { released: Promise.resolve() };
  }
  const lock = await context.invoke(way, { key }, () => registry[way](key, options).catch(noted));
  if (lock !== undefined) await use(lock);
  return {
    released: Promise.resolve(lock && context.invoke('unlock', { key }, () => lock.unlock())),
  };
}

/** A shared session keeps its place in a queue, unless it ends or the lock is broken. */
function noteLoss(scene: Scene, session: Session | undefined, error: unknown): void {
  const { context, name: key, broken } = scene;
  if (!(error instanceof HoldfastError) || error.code !== 'not-held') return;
  if (session === undefined || session.signal.aborted || broken.has(`${key} ${session.id}`)) return;
  context.note('displaced', { key, value: session.id, output: error.message });
}

/** Records whether the cluster has the grant that the caller relies on. */
async function useLock(scene: Scene, lock: HeldLock, isAlone: boolean): Promise<void> {
  const { context, name: key, broken } = scene;
  const { token, session } = lock;
  if (isAlone) context.note('turn', { key, value: token });
  await context.pause(context.random() * MAX_HOLD_MS);
  const queue = await context.invoke('queue', { key }, () => context.registry.lockQueue(key));
  // Let overdue timers fire first, including the session's deadline after a process pause.
  await context.pause(0);
  if (queue === undefined || lock.signal.aborted || broken.has(`${key} ${session}`)) return;
  const holders = queue.filter(({ held, delayed }) => held && !delayed);
  context.note('holding', { key, value: token, output: holders.map((one) => one.token) });
  if (scene.isCalm === true || context.random() > SHARES.broken) return;
  broken.add(`${key} ${session}`);
  await succeeds(scene.other.breakLock(key, token, 'a test'));
}

/** For the calls that the history leaves out. */
export async function succeeds(call: Promise<unknown>): Promise<boolean> {
  try {
    await call;
    return true;
  } catch (error) {
    if (error instanceof HoldfastError) return false;
    throw error;
  }
}
