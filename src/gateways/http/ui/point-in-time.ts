/** The point in time that a request reads: the present, or a revision that history still has. */
import type { Registry, Timeline } from '../../../client/index.ts';
import { numberIn } from './parameters.ts';

/** The node that serves the page reads its local state, so the page works without a quorum. */
export const LOCAL = { consistency: 'local' } as const;

export interface PointInTime {
  /** The revision to read; undefined for the present. */
  readonly revision: number | undefined;
  readonly timeline: Timeline;
}

/** Determines the moment from the query parameter `revision`, or else from `at`. */
export async function pointInTimeIn(
  query: URLSearchParams,
  registry: Registry,
): Promise<PointInTime> {
  const at = numberIn(query, 'at');
  const timeline = await registry.timeline(LOCAL);
  const revision =
    numberIn(query, 'revision') ?? (at === undefined ? undefined : await timeline.revisionAt(at));
  return { revision, timeline };
}

/** Options of a read at this moment. */
export function readAt({ revision }: PointInTime): {
  readonly consistency: 'local';
  revision?: number;
} {
  return revision === undefined ? LOCAL : { ...LOCAL, revision };
}

/** Converts cluster time to ms since 1970. */
export function dateIn({ timeline }: PointInTime, clusterTime: number): number {
  return timeline.dateOf(clusterTime).getTime();
}
