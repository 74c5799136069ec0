/**
 * Writes that are interrupted in every possible way: by the abort signal of a session or lock, by
 * their own signal or timeout, or because their owning session has ended. Each adds an element to a
 * set, so reads show whether the reported outcome was true.
 */
import { op, type Session, type WriteOptions } from '../../src/client/index.ts';
import { sessionLoss } from '../checkers/session-loss.ts';
import { set } from '../checkers/set.ts';
import { below } from './random-choice.ts';
import { recordsOf } from './listing.ts';
import { closeSession, openSession, renew } from './session-use.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const PREFIX = 'outcomes/';
const MAX_STEPS = 12;
const MAX_PAUSE_MS = 400;
/** Signals and timeouts end a write after at most this time, often while it is in flight. */
const MAX_TIMEOUT_MS = 40;

/** Returns an element that was never added. */
type NextElement = () => number;

export const outcomesWorkload: CreateWorkload = (first = 0) => {
  let added = first;
  const next = (): number => added++;
  return {
    name: 'outcomes',
    promise:
      'a write that fails as not-applied has no effect, and no session is lost without cause',
    trustsClocks: true,
    checkers: [set, sessionLoss],
    async run(context, client) {
      while (!context.stopped()) {
        await useSession(context, `lock-of-${client}`, next);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
    },
    async finish(context) {
      await add(context, next(), {});
      await context.invoke(
        'read',
        {},
        () => recordsOf(context.registry, PREFIX),
        ({ records }) => ({ output: records.map((one) => Number(one.text())) }),
      );
      // Gives `sessionLoss` something to check if faults kept every session from opening.
      const session = await openSession(context, { keepAlive: false });
      if (session !== undefined) await closeSession(context, session);
    },
  };
};

async function useSession(context: WorkloadContext, name: string, next: NextElement) {
  const { registry } = context;
  const session = await openSession(context, { keepAlive: context.random() < 0.5 });
  if (session === undefined) return;
  const value = { session: session.id };
  session.signal.addEventListener('abort', () => context.note('session-lost', { value }));
  const lock = await context.invoke('lock', { key: name, value }, () =>
    registry.lock(name, { session, try: true }),
  );
  const signals = [session.signal, ...(lock === undefined ? [] : [lock.signal])];
  for (let steps = below(context, MAX_STEPS); steps > 0 && !session.signal.aborted; steps--) {
    const dice = context.random();
    if (dice < 0.5) await addTogether(context, session, signals, next);
    else if (dice < 0.65) await addForEndedOwner(context, session, next());
    else if (dice < 0.9) await renew(context, session);
    // Closed by its id, so that the client learns of it only from a later call.
    else await context.invoke('close-session', { value }, () => registry.closeSession(session.id));
    await context.pause(context.random() * MAX_PAUSE_MS);
  }
  await closeSession(context, session);
}

/** Starts several writes in one tick, so that the client batches them into one request. */
async function addTogether(
  context: WorkloadContext,
  session: Session,
  signals: readonly AbortSignal[],
  next: NextElement,
): Promise<void> {
  const impatient = new AbortController();
  const timeoutMs = 1 + below(context, MAX_TIMEOUT_MS);
  const choices: WriteOptions[] = [
    { session },
    { timeout: timeoutMs },
    { signal: impatient.signal },
    ...signals.flatMap((signal) => [{ signal }, { signal, session }]),
  ];
  const adds = Array.from({ length: 1 + below(context, 5) }, () =>
    add(context, next(), choices[below(context, choices.length)]!),
  );
  await Promise.all([...adds, context.pause(timeoutMs).then(() => impatient.abort())]);
}

async function add(context: WorkloadContext, element: number, options: WriteOptions) {
  await context.invoke(
    'add',
    { value: element },
    () => context.registry.putIfAbsent(`${PREFIX}${element}`, String(element), options),
    ({ swapped }) => ({ output: swapped }),
  );
}

/**
 * Writes a key whose owner is a closed session. The registry rejects this with `session-expired`,
 * and the client must not conclude that `session` has expired.
 */
async function addForEndedOwner(context: WorkloadContext, session: Session, element: number) {
  const owner = await openSession(context, { keepAlive: false });
  if (owner === undefined) return;
  const value = { session: owner.id };
  const hasEnded = await context.invoke('close-session', { value }, async () => {
    await owner.close();
    return true;
  });
  if (hasEnded !== true) return;
  const put = op.put(`${PREFIX}${element}`, String(element), { owner });
  await context.invoke('add', { value: element }, () =>
    context.registry.txn().then(put).commit({ session }),
  );
}
