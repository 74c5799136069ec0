/** Reads the records of two replicas for the keys in which they differ. */
import { bytesToByteString, HoldfastError } from '../../base/index.ts';
import { type ByteString, reservedKind, TREE_SESSIONS } from '../../registry/schema/index.ts';
import type { ReplicaDifference, ReplicaRecord } from '../api/verify.ts';

/** Returns a key's record on one replica; undefined if the replica lacks the key. */
export type ReadRecord = (key: ByteString) => Promise<ReplicaRecord | undefined>;

/**
 * Maximum number of differing keys whose records are read. Further ones are listed without records.
 */
const MAX_READ = 100;

export async function withRecords(
  differences: readonly ReplicaDifference[],
  reference: ReadRecord,
  replica: ReadRecord,
): Promise<readonly ReplicaDifference[]> {
  const read = differences.slice(0, MAX_READ).map(async (difference) => {
    const key = bytesToByteString(difference.keyBytes);
    // Sessions and reserved keys cannot be read as records.
    if (key.startsWith(TREE_SESSIONS) || reservedKind(key) !== undefined) return difference;
    const [expected, found] = await Promise.all([readable(reference(key)), readable(replica(key))]);
    return {
      ...difference,
      ...(expected !== undefined && { expected }),
      ...(found !== undefined && { found }),
    };
  });
  return [...(await Promise.all(read)), ...differences.slice(MAX_READ)];
}

/**
 * Resolves to undefined if the read fails: a quarantined member serves no reads, and the revision
 * may be compacted.
 */
async function readable(
  record: Promise<ReplicaRecord | undefined>,
): Promise<ReplicaRecord | undefined> {
  try {
    return await record;
  } catch (error) {
    if (error instanceof HoldfastError && error.code !== 'aborted') return undefined;
    throw error;
  }
}
