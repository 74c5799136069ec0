/**
 * Hashes by which operators compare nodes. Equal hashes at the same revision mean that the nodes
 * have the same keys with the same values and revisions.
 */
import { createHash, type Hash } from 'node:crypto';
import { byteStringToBytes } from '../../../base/index.ts';
import type { KeyRecord, RangeQuery, Revision } from '../../../registry/schema/index.ts';
import type { Draft, Message } from '../api/index.ts';
import { keyRange } from '../kv/key-ranges.ts';
import { readPage, type Page } from '../kv/pages.ts';
import { checkRetained, oldestRetained, ofRevision } from '../kv/revisions.ts';
import type { Client } from '../node/index.ts';

const ALL_KEYS = keyRange(new Uint8Array(1), new Uint8Array(1));

export async function hash(
  client: Client,
  _: unknown,
  timeoutMs: number,
): Promise<Draft<'HashResponse'>> {
  const { header, hash: found } = await hashKv(client, { revision: 0 }, timeoutMs);
  return { header, hash: found };
}

/**
 * Hashes this node's keys at the requested revision. Rejects if the node has not applied that
 * revision yet.
 */
export async function hashKv(
  client: Client,
  { revision: wanted }: Message<'HashKVRequest'>,
  timeoutMs: number,
): Promise<Draft<'HashKVResponse'>> {
  const readOptions = { consistency: 'local', timeoutMs } as const;
  const { stats } = await client.calls.query('stats', { type: 'stats' }, 'local', timeoutMs);
  const revision = (wanted > 0 ? wanted : stats.revision) as Revision;
  const whole = createHash('sha256');
  const query = { type: 'range', ...ALL_KEYS, limit: 0, keysOnly: false, revision } as const;
  try {
    for (let rest: RangeQuery | undefined = query; rest !== undefined;) {
      const page: Page = await readPage(client, rest, readOptions);
      for (const record of page.records) add(whole, record);
      rest = page.rest;
    }
  } catch (error) {
    throw ofRevision(error);
  }
  await checkRetained(client, revision, timeoutMs);
  return {
    header: client.headers.at(),
    hash: whole.digest().readUInt32BE(0),
    compact_revision: oldestRetained(stats),
    hash_revision: revision,
  };
}

function add(whole: Hash, record: KeyRecord): void {
  const { key, value, createRevision, modRevision, version } = record;
  const numbers = [key.length, value.length, createRevision, modRevision, version];
  whole.update(numbers.join()).update(byteStringToBytes(key)).update(value);
}
