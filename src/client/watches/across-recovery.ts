/**
 * A recovered cluster has none of its parent's history. A watch that kept up goes on there: it
 * first yields the kept keys that changed after its position, as puts.
 */
import { lineageOf, recoveryIn, wasRecoveredFrom } from '../../base/index.ts';
import type { WatchFilter } from '../../protocol/index.ts';
import type { KeyEvent, Revision, RevisionEvents } from '../../registry/schema/index.ts';
import type { RecordPage } from '../calls/reads.ts';

/** Reads the watched keys as of a revision. */
export type ReadKept = (revision: Revision) => AsyncIterable<RecordPage> | Iterable<RecordPage>;

/** An idle watch learns its position only every 10,000 revisions, so it may seem behind. */
const MAX_LAG = 20_000;

/** Returns the first revision of `clusterId`, if a watch of `formerId` goes on there. */
export function revisionToGoOn(
  clusterId: string,
  { formerId, next, keepsUp }: { formerId: string; next: number; keepsUp: boolean },
): Revision | undefined {
  const { recovery } = recoveryIn(clusterId);
  if (recovery === undefined || !wasRecoveredFrom(clusterId, formerId)) return undefined;
  const isCurrent = next > recovery.keptRevision - (keepsUp ? MAX_LAG : 0);
  return isCurrent ? (lineageOf(clusterId).bootstrappedAt as Revision) : undefined;
}

/** Returns the puts from revision `next` on that `pages` show, oldest first. */
export async function keptPuts(
  pages: ReturnType<ReadKept>,
  { types, causes }: WatchFilter,
  next: number,
): Promise<RevisionEvents[]> {
  if (types === 'delete' || (causes.length > 0 && !causes.includes('request'))) return [];
  const puts = new Map<Revision, KeyEvent[]>();
  for await (const { records } of pages) {
    for (const record of records.filter(({ modRevision }) => modRevision >= next)) {
      const events = puts.getOrInsert(record.modRevision, []);
      events.push({ type: 'put', record, previous: undefined, cause: 'request' });
    }
  }
  const inOrder = [...puts].toSorted(([a], [b]) => a - b);
  return inOrder.map(([revision, events]) => ({ revision, events }));
}
