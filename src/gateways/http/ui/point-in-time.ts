/** The point in time that a request reads: the present, or a revision that history still has. */
import type { Registry, Timeline } from '../../../client/index.ts';
import { numberIn } from './parameters.ts';

/**
 * Options that read a node's local state, so that the page works without a quorum. That node is the
 * one that serves the page, unless `LiveData.ask` sends the read to the leader.
 */
export const LOCAL = { consistency: 'local' } as const;

export interface PointInTime {
  /** The revision to read; undefined for the present. */
  readonly revision: number | undefined;
  readonly timeline: Timeline;
}

/** Determines the point in time from the query parameter `revision`, or else from `at`. */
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

/** Returns the options of a local read at this point in time. */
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
