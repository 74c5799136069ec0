/** Which revisions etcd's clients can read. */
import { HoldfastError } from '../../../base/index.ts';
import type { Revision } from '../../../registry/schema/index.ts';
import { etcdError } from '../api/index.ts';
import type { Client } from '../node/index.ts';

/** Converts `invalid-argument` to etcd's error for a future revision, its only cause here. */
export function ofRevision(error: unknown): unknown {
  const isFuture = error instanceof HoldfastError && error.code === 'invalid-argument';
  return isFuture ? etcdError('futureRevision') : error;
}

/**
 * The oldest revision that the registry can read is one before the oldest that etcd could: there,
 * the revision to which history was compacted is still readable, and nothing before it.
 */
export async function checkKept(
  client: Client,
  revision: Revision,
  timeoutMs: number,
): Promise<void> {
  if (revision === 0) return;
  const { stats } = await client.calls.query('stats', { type: 'stats' }, 'local', timeoutMs);
  if (revision < oldestKept(stats)) throw etcdError('compacted');
}

/** The oldest revision that can be read. */
export function oldestKept(stats: {
  readonly revision: number;
  readonly compactRevision: number;
}): number {
  return Math.min(stats.compactRevision + 1, stats.revision);
}
