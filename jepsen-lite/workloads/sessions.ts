/**
 * Sessions that are renewed, closed, or left to expire, with ephemeral keys, and with table entries
 * that are tied to them by edges of every type. Long-lived sessions (`SessionKeeper`) receive
 * notices when the entries end.
 */
import {
  op,
  type EdgeType,
  type RegistryRecord,
  type Session,
  type StoreOutcome,
  type Table,
} from '../../src/client/index.ts';
import { sessions } from '../checkers/sessions.ts';
import { below, pick } from './random-choice.ts';
import { SessionKeeper } from './long-sessions.ts';
import { closeSession, openSession, renew, SETTLE_MS, TTL_MS } from './session-use.ts';
import type { OperationResult, CreateWorkload, WorkloadContext } from './workload.ts';

const TABLE = 'workers';
const EDGE_TYPES: readonly EdgeType[] = ['link', 'forward_link', 'backward_link', 'monitor'];
const MAX_PAUSE_MS = 150;
const OPENING_ATTEMPTS = 50;

/** Data that all clients of a run share. */
interface Shared {
  /** Keys of entries that were stored recently. */
  readonly keys: string[];
  /** Ephemeral keys by their session. They are put once and never deleted. */
  readonly ephemerals: Map<number, string>;
  readonly keepers: SessionKeeper[];
  stored: number;
}

export const sessionsWorkload: CreateWorkload = () => {
  const shared: Shared = { keys: [], ephemerals: new Map(), keepers: [], stored: 0 };
  return {
    name: 'sessions',
    promise: 'no session ends early, and its keys and entries go once, with one notice each',
    trustsClocks: true,
    checkers: [sessions],
    async run(context) {
      const table = await openTable(context);
      if (table === undefined) return;
      let keeper: SessionKeeper | undefined;
      while (!context.stopped()) {
        if (keeper?.isOver !== false) keeper = await nextKeeper(context, shared, keeper);
        await liveOnce(context, table, shared, keeper);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
    },
    finish: (context) => finalRead(context, shared),
  };
};

/**
 * Replaces a long-lived session that has expired, as all do when the cluster has no leader for
 * long.
 */
async function nextKeeper(
  context: WorkloadContext,
  shared: Shared,
  last: SessionKeeper | undefined,
): Promise<SessionKeeper | undefined> {
  await last?.stop();
  const keeper = await SessionKeeper.open(context);
  if (keeper !== undefined) shared.keepers.push(keeper);
  return keeper;
}

async function openTable(context: WorkloadContext): Promise<Table | undefined> {
  for (let attempt = 0; attempt < OPENING_ATTEMPTS; attempt++) {
    const table = await context.invoke('open-table', {}, () => context.registry.table(TABLE));
    if (table !== undefined) return table;
    await context.pause(MAX_PAUSE_MS);
  }
  return undefined;
}

/**
 * Opens a session, uses it for a while, and then closes or abandons it, unless a renewal fails
 * first.
 */
async function liveOnce(
  context: WorkloadContext,
  table: Table,
  shared: Shared,
  keeper: SessionKeeper | undefined,
): Promise<void> {
  const session = await openSession(context, {
    keepAlive: false,
    trapExits: context.random() < 0.7,
  });
  if (session === undefined) return;
  await putEphemeral(context, session, shared);
  const key = `worker/${shared.stored++}`;
  await store(context, table, key, session);
  shared.keys.push(key);
  if (shared.keys.length > 20) shared.keys.shift();
  for (let step = 1 + below(context, 6); step > 0 && !context.stopped(); step--) {
    await act(context, table, shared, keeper);
    await context.pause(context.random() * MAX_PAUSE_MS);
    if (!(await renew(context, session))) return;
  }
  if (context.random() < 0.5) await closeSession(context, session);
  else context.note('abandoned', { value: { session: session.id, ttlMs: TTL_MS } });
}

async function putEphemeral(
  context: WorkloadContext,
  session: Session,
  shared: Shared,
): Promise<void> {
  const key = `ephemeral/${session.id}`;
  const { registry } = context;
  // Half of the keys are put on behalf of the session, with `owner`. That needs cluster level 3,
  // and is rejected below it.
  const isOwn = session.id % 2 === 0;
  const put = await context.invoke(
    'put',
    { key, value: 'up' },
    async () => {
      if (isOwn) return await registry.put(key, 'up', { session, ephemeral: true });
      const { results } = await registry
        .txn()
        .then(op.put(key, 'up', { owner: session }))
        .commit();
      return results[0] as RegistryRecord;
    },
    ({ modRevision }) => ({ output: null, revision: modRevision }),
  );
  if (put !== undefined) shared.ephemerals.set(session.id, key);
}

async function store(
  context: WorkloadContext,
  table: Table,
  key: string,
  session: Session,
): Promise<void> {
  const type = pick(context, EDGE_TYPES);
  await context.invoke(
    'store',
    { key, value: { table: TABLE, type, peer: session.id } },
    () => table.storeConnect(type, session, key, 'up'),
    storeResult,
  );
}

function storeResult(outcome: StoreOutcome): OperationResult {
  if (!outcome.stored) return { output: { stored: false } };
  return {
    output: { stored: true, connection: outcome.connection?.id ?? null },
    revision: outcome.record.modRevision,
  };
}

/** Acts on any existing entry or session, mostly those of other clients. */
async function act(
  context: WorkloadContext,
  table: Table,
  shared: Shared,
  keeper: SessionKeeper | undefined,
): Promise<void> {
  const chance = context.random();
  if (chance < 0.3) {
    await readEphemeral(context, shared);
  } else if (chance < 0.4) {
    await listEntries(context, table);
  } else if (shared.keys.length > 0) {
    const key = pick(context, shared.keys);
    if (chance < 0.5) {
      await context.invoke('erase', { key, value: { table: TABLE } }, () => table.erase(key));
    } else if (keeper !== undefined) {
      await connect(context, table, key, keeper);
    }
  }
}

async function connect(
  context: WorkloadContext,
  table: Table,
  key: string,
  { session }: SessionKeeper,
): Promise<void> {
  const type = pick(context, ['forward_link', 'monitor', 'monitor'] as const);
  const connection = await context.invoke(
    'connect',
    { key, value: { table: TABLE, type, peer: session.id } },
    () => table.connect(type, session, key),
    ({ id }) => ({ output: id }),
  );
  if (connection === undefined || context.random() < 0.8) return;
  const value = { connection: connection.id };
  await context.invoke('disconnect', { key, value }, () => table.disconnect(connection));
}

/**
 * Reads a random ephemeral key. No client deletes these keys, so a missing one shows that its
 * session has ended.
 */
async function readEphemeral(context: WorkloadContext, shared: Shared): Promise<void> {
  const known = [...shared.ephemerals];
  if (known.length === 0) return;
  const [session, key] = pick(context, known);
  const read = await context.invoke(
    'ephemeral',
    { key },
    async () => ({ record: await context.registry.get(key) }),
    ({ record }) => ({ output: record === undefined ? null : { session: record.session } }),
  );
  if (read === undefined || read.record !== undefined) return;
  context.note('session-gone', { value: { session } });
  shared.ephemerals.delete(session);
}

async function listEntries(context: WorkloadContext, table: Table): Promise<void> {
  await context.invoke(
    'entries',
    { value: { table: TABLE } },
    () => table.toList(),
    (entries) => ({ output: entries.map(({ key }) => key) }),
  );
}

async function listSessions(context: WorkloadContext): Promise<void> {
  await context.invoke(
    'sessions',
    {},
    () => context.registry.sessions(),
    (all) => ({ output: all.map(({ id }) => id) }),
  );
}

/**
 * Records the final state: ended entries and sessions must be gone, and long-lived sessions must
 * have received their notices.
 */
async function finalRead(context: WorkloadContext, shared: Shared): Promise<void> {
  context.note('healed', {});
  const table = await openTable(context);
  if (table === undefined) return;
  await liveOnce(context, table, shared, undefined);
  await context.pause(SETTLE_MS + TTL_MS);
  await listSessions(context);
  await listEntries(context, table);
  const drained: number[] = [];
  for (const keeper of shared.keepers) {
    if (await keeper.hasReadAll(context, table)) drained.push(keeper.session.id);
  }
  context.note('drained', { value: { sessions: drained } });
  await listSessions(context);
  await Promise.all(shared.keepers.map((one) => one.stop()));
}
