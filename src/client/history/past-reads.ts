/** Helpers shared by all reads at an earlier revision. */
import { HoldfastError } from '../../base/index.ts';
import type { PastQuery, Revision } from '../../registry/schema/index.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { QueryResult } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { consistencyOf, wholeNumber } from '../values/arguments.ts';

/** The first release that supports history queries. */
const FIRST_RELEASE = '0.2.0';

export type Read = (query: PastQuery) => Promise<QueryResult>;

/** Returns a function that sends queries with the options of one call. */
export function reader(calls: RegistryCalls, options: ReadOptions, deadline: CallDeadline): Read {
  const consistency = consistencyOf(options);
  return (query) => calls.query(query, consistency, deadline).catch(explainUnknown(FIRST_RELEASE));
}

/**
 * Returns a `catch` handler that converts an `unknown-query` error to `wrong-version`. `first` is
 * the first release that supports the query.
 */
export function explainUnknown(first: string): (error: unknown) => never {
  return (error) => {
    const isUnknown = error instanceof HoldfastError && error.fields?.reason === 'unknown-query';
    if (!isUnknown) throw error;
    const message = `the node runs an older release: this call requires ${first} or a later one`;
    throw new HoldfastError('wrong-version', message, { cause: error });
  };
}

/** Returns the revision in a call's options; 0 means the latest. */
export function revisionIn({ revision = 0 }: { readonly revision?: number }): Revision {
  return wholeNumber(revision, 'revision') as Revision;
}
