import type { Registry, RevisionDate } from '../../../client/index.ts';
import type { Moment, TimelineView } from '../page/data.ts';
import { LOCAL } from './moment.ts';

export async function timelineView(registry: Registry): Promise<TimelineView> {
  const { oldest, newest } = await registry.timeline(LOCAL);
  return { now: Date.now(), oldest: momentOf(oldest), newest: momentOf(newest) };
}

function momentOf({ revision, date }: RevisionDate): Moment {
  return { revision, at: date.getTime() };
}
