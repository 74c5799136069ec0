import { HoldfastError } from '../../../base/index.ts';
import type {
  ByteString,
  KeyEvent,
  KeyRecord,
  RangeQuery,
  Revision,
} from '../../../registry/schema/index.ts';
import { readPage } from '../kv/pages.ts';
import type { Client } from '../node/index.ts';

const LOCAL = { consistency: 'local', timeoutMs: 7_000 } as const;

/**
 * Whether an event's previous record is missing. The node omits the previous records from the
 * events of a very large revision.
 */
export function lacksPrevious({ type, record, previous }: KeyEvent): boolean {
  return previous === undefined && (type === 'delete' || record.version > 1);
}

/** Adds the previous records that events lack. */
export async function completed(
  client: Client,
  events: readonly KeyEvent[],
): Promise<readonly KeyEvent[]> {
  const byRevision = new Map<Revision, ByteString[]>();
  for (const { record } of events.filter(lacksPrevious)) {
    byRevision.getOrInsert(record.modRevision, []).push(record.key);
  }
  const found = new Map<Revision, ReadonlyMap<ByteString, KeyRecord>>();
  for (const [revision, keys] of byRevision) {
    found.set(revision, await recordsBefore(client, revision, keys));
  }
  return events.map((event) => {
    const { key, modRevision } = event.record;
    return { ...event, previous: event.previous ?? found.get(modRevision)?.get(key) };
  });
}

/**
 * Returns the records of `keys` just before `revision`, by reading the range that spans them.
 * Compacted records are missing from the result.
 */
async function recordsBefore(
  client: Client,
  revision: Revision,
  keys: readonly ByteString[],
): Promise<ReadonlyMap<ByteString, KeyRecord>> {
  const wanted = new Set(keys);
  const found = new Map<ByteString, KeyRecord>();
  const sorted = keys.toSorted();
  const before = (revision - 1) as Revision;
  const range = {
    start: sorted[0]!,
    end: `${sorted.at(-1)!}\0`,
    limit: 0,
    keysOnly: false,
    revision: before,
  };
  let rest: RangeQuery | undefined = { type: 'range', ...range };
  try {
    while (rest !== undefined) {
      const page = await readPage(client, rest, LOCAL);
      for (const record of page.records) if (wanted.has(record.key)) found.set(record.key, record);
      rest = page.rest;
    }
  } catch (error) {
    if (!(error instanceof HoldfastError && error.code === 'compacted')) throw error;
  }
  return found;
}
