/** Which revisions etcd's clients can read. */
import { HoldfastError } from '../../../base/index.ts';
import type { Revision } from '../../../registry/schema/index.ts';
import { etcdError } from '../api/index.ts';
import type { Client } from '../node/index.ts';

/**
 * Converts `invalid-argument` to etcd's future revision error. A read has no other cause for it.
 */
export function ofRevision(error: unknown): unknown {
  const isFuture = error instanceof HoldfastError && error.code === 'invalid-argument';
  return isFuture ? etcdError('futureRevision') : error;
}

/**
 * Throws `compacted` for a revision before `oldestRetained`. The registry can read one revision
 * more than etcd's clients may: in etcd, nothing before the compacted revision is readable.
 */
export async function checkRetained(
  client: Client,
  revision: Revision,
  timeoutMs: number,
): Promise<void> {
  if (revision === 0) return;
  const { stats } = await client.calls.query('stats', { type: 'stats' }, 'local', timeoutMs);
  if (revision < oldestRetained(stats)) throw etcdError('compacted');
}

/**
 * Returns the oldest revision that etcd clients may read: the one after the registry's
 * `compactRevision`, but at most the latest.
 */
export function oldestRetained(stats: {
  readonly revision: number;
  readonly compactRevision: number;
}): number {
  return Math.min(stats.compactRevision + 1, stats.revision);
}
