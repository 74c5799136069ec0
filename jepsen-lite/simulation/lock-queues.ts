/** Checks the queues of all locks in a registry's state, by rules that are written anew here. */
import type { RegistryView } from '../../src/registry/index.ts';
import type { LockTerms } from '../../src/registry/schema/index.ts';

interface Place {
  readonly token: number;
  readonly terms: Pick<LockTerms, 'mode' | 'limit' | 'permits'>;
}

/** Whether a lock admits these terms beside these holders. */
function admits(holders: readonly Place[], { mode, limit, permits }: Place['terms']): boolean {
  if (holders.length === 0) return true;
  if (mode === 'exclusive' || holders.some(({ terms }) => terms.mode !== mode)) return false;
  if (mode === 'shared') return true;
  const taken = holders.reduce((sum, { terms }) => sum + terms.permits, 0);
  return holders[0]!.terms.limit > 1 && taken + permits <= limit;
}

export function queueFault(
  holders: readonly Place[],
  waiters: readonly Place[],
): string | undefined {
  const all = [...holders, ...waiters];
  if (all.some(({ token }, at) => token <= (all[at - 1]?.token ?? 0)))
    return 'is not in the order of its tokens';
  if (holders.some(({ terms }, at) => !admits(holders.slice(0, at), terms)))
    return 'has holders that exclude each other';
  const [next] = waiters;
  return next && admits(holders, next.terms) ? `lets token ${next.token} wait in vain` : undefined;
}

/** Returns a violation message for the first queue that is wrong, or for wrong counts. */
export function lockFault({ locks, sessions, counts }: RegistryView): string | undefined {
  let fault: string | undefined;
  let waiting = 0;
  locks.scan('', (queue) => {
    const [holders, waiters] = [[...queue.granted.values()], [...queue.waiting.values()]];
    waiting += waiters.length;
    // A holder whose entry expires stays only for its lock-delay.
    const live = [
      ...holders.filter(({ entry }) => entry.latest.expiresAt === undefined),
      ...waiters,
    ];
    const hasOrphan = live.some(({ session }) => sessions.get(session) === undefined);
    const wrong = hasOrphan ? 'has an entry of an ended session' : queueFault(holders, waiters);
    if (wrong !== undefined) fault = `the queue of ${queue.key} ${wrong}`;
    return wrong === undefined;
  });
  if (fault !== undefined || waiting === counts.lockWaiters) return fault;
  return `${waiting} sessions wait for locks, but ${counts.lockWaiters} are counted`;
}
