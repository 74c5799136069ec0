import type { Registry, RevisionDate } from '../../../client/index.ts';
import type { DatedRevision, TimelineView } from '../page/data.ts';
import { LOCAL } from './point-in-time.ts';

export async function timelineView(registry: Registry): Promise<TimelineView> {
  const { oldest, newest } = await registry.timeline(LOCAL);
  return { now: Date.now(), oldest: datedRevisionOf(oldest), newest: datedRevisionOf(newest) };
}

function datedRevisionOf({ revision, date }: RevisionDate): DatedRevision {
  return { revision, at: date.getTime() };
}
