/**
 * A client writes keys and takes a lock in a session of its own, and then looks them up in every
 * way that operators do. No other client uses these keys, so it knows each result.
 */
import type { Registry, Session } from '../../src/client/index.ts';
import { lookups } from '../checkers/lookups.ts';
import { closeSession, openSession } from './session-use.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const MAX_PAUSE_MS = 400;

/** What a client has written in one session. */
interface Written {
  readonly prefix: string;
  readonly session: Session;
  /** The revision of the ephemeral key `a`, before which there was nothing. */
  readonly first: number;
  /** The token of the lock, which it took after `a`. */
  readonly token: number;
  /** The revision of the lasting key `c`, which it put after the lock and the ephemeral key `b`. */
  readonly last: number;
}

type Lookup = readonly [name: string, expected: unknown, read: () => Promise<unknown>];

export const lookupsWorkload: CreateWorkload = (first = 0) => {
  let rounds = first;
  const round = (context: WorkloadContext): Promise<void> => play(context, `lookups/${rounds++}/`);
  return {
    name: 'lookups',
    promise: lookups.promise,
    checkers: [lookups],
    async run(context) {
      while (!context.stopped()) {
        await round(context);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
    },
    finish: round,
  };
};

async function play(context: WorkloadContext, prefix: string): Promise<void> {
  const { registry } = context;
  const session = await openSession(context, { keepAlive: true });
  if (session === undefined) return;
  const written = await context.invoke('put', { key: prefix }, () =>
    write(registry, prefix, session),
  );
  if (written !== undefined) {
    await lookUp(context, [...ofOpenSession(registry, written), ...ofPast(registry, written)]);
  }
  // Closed by its id first, since that resolves only if the cluster has ended the session.
  const hasEnded = await context.invoke('close-session', { value: { session: session.id } }, () =>
    registry.closeSession(session.id).then(() => true),
  );
  await closeSession(context, session);
  if (written === undefined || hasEnded !== true) return;
  await lookUp(context, [...ofEndedSession(registry, written), ...ofPast(registry, written)]);
}

/** The lock is outside the prefix, since the entries of its queue are keys below its name. */
function lockOf(prefix: string): string {
  return `locks-of-${prefix}lock`;
}

async function write(registry: Registry, prefix: string, session: Session): Promise<Written> {
  const a = await registry.put(`${prefix}a`, '', { session, ephemeral: true });
  const { token } = await registry.lock(lockOf(prefix), { session, try: true });
  await registry.put(`${prefix}b`, '', { session, ephemeral: true });
  const c = await registry.put(`${prefix}c`, '', { session });
  return { prefix, session, first: a.modRevision, token, last: c.modRevision };
}

async function lookUp(context: WorkloadContext, all: readonly Lookup[]): Promise<void> {
  for (const [key, value, read] of all) {
    await context.invoke('lookup', { key, value }, read, (output) => ({ output }));
  }
}

function ofOpenSession(registry: Registry, { prefix, session }: Written): Lookup[] {
  /** A renewal after the read proves that the session was open, and fails the call otherwise. */
  const whileOpen = (read: () => Promise<unknown>) => async (): Promise<unknown> => {
    const result = await read();
    await session.keepAlive();
    return result;
  };
  const keyNames = async (options: object): Promise<unknown> =>
    (await registry.session(session.id, options))?.keyNames ?? null;
  const [a, b] = [`${prefix}a`, `${prefix}b`];
  return [
    ['session', [a, b], whileOpen(() => keyNames({}))],
    ['session, first page', [a], whileOpen(() => keyNames({ limit: 1 }))],
    ['session, next page', [b], whileOpen(() => keyNames({ after: a }))],
  ];
}

/** These hold whether or not the session has ended. */
function ofPast(registry: Registry, { prefix, session, first, token, last }: Written): Lookup[] {
  const keysAt = async (revision: number): Promise<unknown> => {
    const keys: string[] = [];
    for await (const { key } of registry.records({ prefix, revision })) keys.push(key);
    return keys;
  };
  const tokensAt = async (revision: number): Promise<unknown> => {
    const { locks } = await registry.locks({ prefix: lockOf(prefix), revision });
    return locks.flatMap(({ holders }) => holders.map((holder) => holder.token));
  };
  // A node that has restarted need not know the author, but must not name another.
  const author = async (): Promise<unknown> =>
    (await registry.authors([last]))[0]?.id ?? session.id;
  const isInTimeline = async (): Promise<unknown> => {
    const { oldest, newest } = await registry.timeline();
    return newest.revision >= Math.max(last, oldest.revision);
  };
  return [
    ['records before the lock', [`${prefix}a`], () => keysAt(first)],
    ['records', ['a', 'b', 'c'].map((name) => prefix + name), () => keysAt(last)],
    ['locks before the lock', [], () => tokensAt(first)],
    ['locks', [token], () => tokensAt(last)],
    ['authors', session.id, author],
    ['timeline', true, isInTimeline],
  ];
}

function ofEndedSession(registry: Registry, { prefix, session, first }: Written): Lookup[] {
  const removed = async (): Promise<unknown> => {
    const events: string[] = [];
    for await (const event of registry.watch({ prefix, from: first, causes: ['sessionEnded'] })) {
      if (events.push(`${event.type} ${event.key}`) === 2) break;
    }
    return events.toSorted();
  };
  const held = async (): Promise<unknown> =>
    (await registry.locks({ prefix: lockOf(prefix) })).locks.length;
  return [
    ['watch of a cause', [`delete ${prefix}a`, `delete ${prefix}b`], removed],
    ['locks after the end', 0, held],
    [
      'session after the end',
      false,
      async () => (await registry.session(session.id)) !== undefined,
    ],
  ];
}
