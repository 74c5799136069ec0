/**
 * Reads the keys in etcd's database. The bucket `key` holds each change since the last compaction
 * under its revision: u64 revision · `_` · u64 sub-revision · `t` for a deletion (big-endian).
 */
import { bytesToByteString, MalformedBytesError } from '../../../base/index.ts';
import type { ImportedKey, ImportedState, Revision } from '../../../registry/schema/index.ts';
import { codec, leaseIdOf } from '../api/index.ts';
import type { BoltDatabase } from './bolt.ts';

const REVISION_BYTES = 17;
/**
 * The keys in the bucket `meta` that hold a compaction's revision. That may be the only record of
 * the snapshot's latest revision, if the compaction removed the last changes.
 */
const COMPACTION_KEYS = ['finishedCompactRev', 'scheduledCompactRev'];

/** Returns the latest version of each key that exists. @throws MalformedBytesError */
export function readKeys(database: BoltDatabase): Pick<ImportedState, 'keys' | 'revision'> {
  const latest = new Map<string, ImportedKey>();
  let revision = 1;
  for (const change of database.entries('key')) {
    const changedAt = revisionIn(change.key);
    if (changedAt < revision) throw new MalformedBytesError('its revisions are out of order');
    revision = changedAt;
    // `etcdutl snapshot restore --bump-revision` writes a revision without a key.
    if (change.value.length === 0) continue;
    const stored = codec.decode('KeyValue', change.value);
    const key = bytesToByteString(stored.key);
    if (change.key.length > REVISION_BYTES) {
      latest.delete(key);
      continue;
    }
    if (stored.mod_revision !== revision || stored.create_revision > revision) {
      throw new MalformedBytesError(`the key of revision ${revision} names another revision`);
    }
    if (stored.version < 1 || stored.create_revision < 1) {
      throw new MalformedBytesError(
        `the key of revision ${revision} lacks its version or create revision`,
      );
    }
    latest.set(key, {
      key,
      // Copy the value, since a view would keep its whole page in memory.
      value: new Uint8Array(stored.value),
      createRevision: stored.create_revision as Revision,
      modRevision: revision as Revision,
      version: stored.version,
      lease: stored.lease === 0n ? undefined : leaseIdOf(stored.lease),
    });
  }
  for (const name of COMPACTION_KEYS) {
    const compacted = database.get('meta', name);
    if (compacted !== undefined) revision = Math.max(revision, revisionIn(compacted));
  }
  return { keys: [...latest.values()], revision: revision as Revision };
}

function revisionIn(bytes: Buffer): number {
  const revision = bytes.length < REVISION_BYTES ? NaN : Number(bytes.readBigUInt64BE());
  if (Number.isSafeInteger(revision)) return revision;
  throw new MalformedBytesError(`${bytes.toString('hex', 0, 32)} is not a revision below 2^53`);
}
