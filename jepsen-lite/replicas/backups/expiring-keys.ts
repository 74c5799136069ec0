/** The check `keys-expire`: a TTL counts the time in which no replica runs. */
import type { RegistryClient } from '../../../src/client/registry-client.ts';
import type { Fleet } from '../fleet.ts';

const PREFIX = 'codes/';
const TTL_MS = 12_000;
/** Covers the wait of a put for a leader, and a leader's freeze, which cluster time leaves out. */
const LATE_MS = 15_000;

/** Reads the keys of all clusters so far, and puts another. Each has the time of its call. */
export async function checkExpiringKeys(
  registry: RegistryClient,
  { world, violations }: Fleet,
): Promise<void> {
  const askedAtMs = world.now;
  const { records } = await registry.list({ prefix: PREFIX });
  for (const record of records) {
    const ageMs = Math.round(askedAtMs - Number(record.text()));
    if (ageMs > TTL_MS + LATE_MS)
      violations.report('keys-expire', `a key for ${TTL_MS} ms is served after ${ageMs} ms`);
  }
  if (records.every(({ ttlMs = 0 }) => ttlMs < TTL_MS - 3_000))
    await registry.put(PREFIX + world.now, world.now, { ttl: TTL_MS });
}
