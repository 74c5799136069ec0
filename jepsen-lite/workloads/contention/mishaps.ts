/** What happens to locks and sessions beside the callers of the workload `contention`. */
import { op, type Registry, type WriteOptions } from '../../../src/client/index.ts';
import { below, pick } from '../random-choice.ts';
import { closeSession, openSession, TTL_MS } from '../session-use.ts';
import { succeeds, type Scene } from './callers.ts';

type Write = (registry: Registry, key: string, options: WriteOptions) => Promise<unknown>;

const OPS = [
  (key: string) => op.put(key, '2'),
  (key: string) => op.delete(key),
  (key: string) => op.increment(key),
  (key: string) => op.expire(key, '1m'),
  (key: string) => op.deletePrefix(key),
];
const WRITES: readonly Write[] = [
  (registry, key, options) => registry.put(key, '2', options),
  (registry, key, options) => registry.delete(key, options),
  (registry, key, options) => registry.increment(key, 1, options),
  (registry, key, options) => registry.expire(key, '1m', options),
  (registry, key, options) => registry.deletePrefix(key, options),
  (registry, key, options) => registry.compareAndSwap(key, '1', '2', options),
  ...OPS.map((opOf): Write => {
    return (registry, key, options) => registry.txn().then(opOf(key)).commit(options);
  }),
];
const SIBLINGS = 3;
const MAX_BURST = 40;

/** A holder whose lock is broken writes the lock's key. */
export async function breakLock({
  context,
  sessions,
  other,
  ownName,
  isCalm,
}: Scene): Promise<void> {
  const { registry } = context;
  const key = `${ownName}/broken`;
  const options = context.random() < 0.5 ? {} : { session: pick(context, sessions) };
  const lock = await context.invoke('lock', { key }, () => registry.lock(key, options));
  if (lock === undefined) return;
  await succeeds(registry.put(key, '1', options));
  if (await succeeds(other.breakLock(key, lock.token, 'a test'))) {
    const write = below(context, WRITES.length);
    const output = await succeeds(WRITES[write]!(registry, key, options));
    context.note('written-after-break', { key, value: write, output });
    if (isCalm === true) {
      await context.pause(TTL_MS);
      context.note('signal', { key, value: 'lost', output: lock.signal.aborted });
    }
  }
  await succeeds(lock.unlock());
}

/** Closes one of several sessions that are renewed together, by its id. */
export async function endSession({ context, other, isCalm }: Scene): Promise<void> {
  const choice = { keepAlive: true, ttlMs: isCalm === true ? TTL_MS : TTL_MS / 4 };
  const opening = Array.from({ length: SIBLINGS }, () => openSession(context, choice));
  const sessions = (await Promise.all(opening)).filter((one) => one !== undefined);
  if (sessions.length === 0) return;
  const ended = pick(context, sessions);
  if (await succeeds(other.closeSession(ended.id))) {
    await context.pause(choice.ttlMs);
    await context.pause(0);
    for (const session of isCalm === true ? sessions : [ended]) {
      const [key, value] = [`session ${session.id}`, session === ended ? 'lost' : 'kept'];
      context.note('signal', { key, value, output: session.signal.aborted });
    }
  }
  await Promise.all(sessions.map((session) => closeSession(context, session)));
}

/** A session that is never renewed takes a lock, which must become free. */
export async function abandonLock({ context, name, ownName }: Scene): Promise<void> {
  const [key, ttlMs] = context.random() < 0.3 ? [name, 100] : [ownName, TTL_MS];
  const session = await openSession(context, { keepAlive: false, ttlMs });
  const lockDelay = pick(context, [0, 100]);
  if (session !== undefined) await succeeds(session.lock(key, { lockDelay }));
}

/** Many writes of one session at once, whose results the cluster must keep for retries. */
async function burst({ context, sessions, ownName }: Scene): Promise<void> {
  const options = { session: pick(context, sessions) };
  const increment = () => succeeds(context.registry.increment(ownName, 1, options));
  await Promise.all(Array.from({ length: 1 + below(context, MAX_BURST) }, increment));
}

/** Queues and watches then outlive their history. */
async function compact({ context: { registry } }: Scene): Promise<void> {
  await succeeds(registry.revision().then((revision) => registry.compact(revision)));
}

export const MISHAPS: readonly ((scene: Scene) => Promise<void>)[] = [
  breakLock,
  endSession,
  abandonLock,
  burst,
  compact,
];
