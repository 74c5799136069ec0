/** Follows the leaders of an election. */
import { HoldfastError } from '../../base/index.ts';
import type { Key } from '../api/common.ts';
import type { ElectionEvent, ElectionLeader, ObserveOptions } from '../api/elections.ts';
import type { RegistryRecord } from '../api/keys.ts';
import type { Registry } from '../api/registry.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { retryWithBackoff } from '../calls/retry-with-backoff.ts';
import { knownOptions } from '../values/option-names.ts';
import { withReadableJson } from '../values/readable-json.ts';
import { encodeKey } from '../values/records.ts';
import { watchKeys } from '../watches/open-watch.ts';

/** See `Election.observe`. */
export async function* observe(
  registry: Registry,
  calls: RegistryCalls,
  name: Key,
  options: ObserveOptions,
): AsyncGenerator<ElectionEvent, void, undefined> {
  knownOptions('observe', options);
  const { signal = new AbortController().signal } = options;
  const key = encodeKey(name, 'name');
  const read = <T>(call: () => Promise<T>): Promise<T> =>
    retryWithBackoff(call, calls.environment, signal);
  const leaderAt = async (revision: number): Promise<ElectionLeader | undefined> =>
    revision === 0
      ? undefined
      : leaderOf(await read(() => registry.get(name, { revision, signal })));
  let last: ElectionLeader | undefined;
  while (!signal.aborted) {
    try {
      const from = await read(() => registry.revision({ signal }));
      const current = await leaderAt(from);
      if (current?.revision !== last?.revision) yield eventOf(last, current, from);
      last = current;
      // Unlike `Registry.watch`, this one ends at a recovery, so that the leader is read again.
      for await (const { type, revision } of watchKeys(calls, key, `${key}\0`, from + 1, signal)) {
        const next = type === 'put' ? await leaderAt(revision) : undefined;
        // A put by a session that does not lead changes nothing, and neither does its removal.
        if ((type === 'put' ? next : last) === undefined) continue;
        yield eventOf(last, next, revision);
        last = next;
      }
      return;
    } catch (error) {
      const code = error instanceof HoldfastError ? error.code : undefined;
      if (!signal.aborted && code !== 'compacted' && code !== 'overrun') throw error;
    }
  }
}

/**
 * Returns the leader from the record of the election's key. Returns undefined unless the session
 * that owns the key also holds the lock.
 */
export function leaderOf(record: RegistryRecord | undefined): ElectionLeader | undefined {
  const lock = record?.lock;
  if (record === undefined || lock === undefined || lock.session !== record.session) {
    return undefined;
  }
  const { session, token } = lock;
  const { value, modRevision: revision } = record;
  return withReadableJson({ session, token, value, revision, text: () => record.text() });
}

function eventOf(
  last: ElectionLeader | undefined,
  leader: ElectionLeader | undefined,
  revision: number,
): ElectionEvent {
  if (leader === undefined) return { type: 'vacant', revision };
  return { type: last?.token === leader.token ? 'proclaimed' : 'elected', leader };
}
