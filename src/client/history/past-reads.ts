/** Helpers shared by all reads at an earlier revision. */
import type { PastQuery, Revision } from '../../registry/schema/index.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { QueryResult } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { consistencyOf, wholeNumber } from '../values/arguments.ts';

export type Read = (query: PastQuery) => Promise<QueryResult>;

/** Returns a function that sends queries with the options of one call. */
export function reader(calls: RegistryCalls, options: ReadOptions, deadline: CallDeadline): Read {
  const consistency = consistencyOf(options);
  return (query) => calls.query(query, consistency, deadline);
}

/** Returns the revision in a call's options; 0 means the latest. */
export function revisionIn({ revision = 0 }: { readonly revision?: number }): Revision {
  return wholeNumber(revision, 'revision') as Revision;
}
