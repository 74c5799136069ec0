/** Converts what the API returns to the plain values of the history. */
import type { RegistryChange, RegistryRecord } from '../../../src/client/index.ts';
import type { RevisionChanges, WatchEvent } from '../../../src/client/index.ts';
import type { Change, KeyRecord, Revision, Watched } from '../../checkers/registry/calls.ts';

/** These depend on clocks, or on the other writers of the cluster. */
const UNMODELLED: ReadonlySet<string> = new Set([
  'revision',
  'sinceClusterTime',
  'ageMs',
  'remainingMs',
]);

export function plainResult(result: unknown): unknown {
  if (typeof result !== 'object' || result === null) return result;
  if (Array.isArray(result)) return result.map(plainResult);
  if (result instanceof Uint8Array) return new TextDecoder().decode(result);
  if ('modRevision' in result) {
    const record = result as RegistryRecord;
    return { ...plainRecord(record), lock: plainResult(record.lock) };
  }
  const fields = Object.entries(result).filter(([name]) => !UNMODELLED.has(name));
  return Object.fromEntries(fields.map(([name, one]) => [name, plainResult(one)]));
}

function plainRecord(record: RegistryRecord): KeyRecord {
  const { key, version, createRevision, modRevision, session } = record;
  const expiresAt = record.untilClusterTime;
  return { key, value: record.text(), version, createRevision, modRevision, session, expiresAt };
}

function keyChange({ type, key, record, cause }: RegistryChange | WatchEvent): Change {
  if (type === 'put') return { type, key, record: plainRecord(record!) };
  return { type: 'delete', key, cause };
}

export function plainRevision({ revision, clusterTime: time, changes }: RevisionChanges): Revision {
  const plain = changes.flatMap((change): Change[] => {
    const { type, key, token, cause } = change;
    if (type === 'put' || type === 'delete') return [keyChange(change)];
    if (type === 'unlocked' || type === 'left') return [{ type: 'left', key, token, cause }];
    if (type === 'delayed') return [{ type, key, token }];
    // The grant to a waiter follows from the queue.
    return token === revision ? [{ type: 'joined', key, token }] : [];
  });
  return { revision, time, changes: plain };
}

export function plainEvent(event: WatchEvent): Watched {
  const { revision, previous } = event;
  return { revision, change: keyChange(event), previous: previous && plainRecord(previous) };
}
