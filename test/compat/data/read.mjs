/** All that can be read of a registry, in a form that compares. */
import { createHash } from 'node:crypto';

const LONGEST_SHOWN = 64;

const digest = (bytes) => createHash('sha256').update(bytes).digest('hex');

function text(bytes) {
  const buffer = Buffer.from(bytes);
  return buffer.length > LONGEST_SHOWN ? `sha256:${digest(buffer)}` : buffer.toString('latin1');
}

/** The properties that `names` lists with spaces between them. */
const pick = (object, names) =>
  Object.fromEntries(names.split(' ').map((name) => [name, object[name]]));

const shown = (record) => ({
  ...pick(record, 'createRevision modRevision version node'),
  time: record.clusterTime,
  key: text(record.keyBytes),
  value: text(record.value),
  session: record.session ?? null,
  expiresAt: record.untilClusterTime ?? null,
});

async function all(iterable, show) {
  const items = [];
  for await (const one of iterable) items.push(show(one));
  return items;
}

/** What changed since a revision, in order. */
async function eventsBetween(registry, from, revision) {
  const events = [];
  const watch = registry.watch({ from, progress: true });
  watch.progress().catch(() => undefined);
  for await (const event of watch) {
    const { type, cause, last, record, previous } = event;
    if (type === 'progress') {
      if (event.revision >= revision) break;
      continue;
    }
    const before = previous ? text(previous.value) : null;
    const now = [text(record.keyBytes), text(record.value)];
    events.push([event.revision, type, cause, last, ...now, before]);
    if (event.revision >= revision && last) break;
  }
  return { count: events.length, digest: digest(JSON.stringify(events)) };
}

const place = (one) => ({
  ...pick(one, 'session token mode permits held delayed'),
  metadata: text(one.metadata),
});

async function locksOf(registry) {
  const { locks } = await registry.locks();
  return await Promise.all(
    locks.map(async (lock) => ({
      ...pick(lock, 'name mode limit permits held waiting'),
      queue: (await registry.lockQueue(lock.name)).map(place),
    })),
  );
}

async function tablesOf(registry) {
  const tables = await registry.tables();
  return await Promise.all(
    tables.map(async ({ name, session, createRevision }) => ({
      name,
      createRevision,
      session: session ?? null,
      entries: await all((await registry.table(name, { create: false })).entries(), shown),
    })),
  );
}

async function mapsOf(registry) {
  const maps = await registry.maps();
  return await Promise.all(
    maps.map(async (map) => ({
      ...pick(map, 'name persist prune createRevision'),
      entries: await all(registry.rawMap(map.name).records(), shown),
    })),
  );
}

export const readRecords = (registry) =>
  all(registry.records(), (one) => ({ ...shown(one), lock: one.lock ?? null }));

/** A later release may add parts; those that stored data were read with must stay as they are. */
export async function read(registry, { historyFrom }) {
  const revision = await registry.revision();
  const sessions = await registry.sessions();
  return {
    revision,
    records: await readRecords(registry),
    past: await all(registry.records({ revision: historyFrom }), shown),
    sessions: sessions.map((one) =>
      pick({ ...one, openedAt: one.sinceClusterTime }, 'id ttlMs label openedAt trapExits keys'),
    ),
    locks: await locksOf(registry),
    tables: await tablesOf(registry),
    maps: await mapsOf(registry),
    limits: await registry.limits.get(),
    events: await eventsBetween(registry, historyFrom + 1, revision),
  };
}

/** Without what depends on when the restored cluster was first started. */
export async function readRestored(registry) {
  const now = await read(registry, { historyFrom: await registry.revision() });
  const { records, sessions, locks, tables, maps, limits } = now;
  return { records, sessions, locks, tables, maps, limits };
}
