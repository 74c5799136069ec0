/** What all reads as of an earlier revision have in common. */
import { HoldfastError } from '../../base/index.ts';
import type { PastQuery, Revision } from '../../registry/schema/index.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { QueryResult } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { consistencyOf, wholeNumber } from '../values/arguments.ts';

/** The first release whose nodes answer these queries. */
const FIRST_RELEASE = '0.2.0';

export type Read = (query: PastQuery) => Promise<QueryResult>;

/** Returns a function that asks with the options of one call. */
export function reader(calls: RegistryCalls, options: ReadOptions, deadline: CallDeadline): Read {
  const consistency = consistencyOf(options);
  return (query) => calls.query(query, consistency, deadline).catch(explainUnknown(FIRST_RELEASE));
}

/** For queries that older nodes cannot read. `first` is the first release that reads them. */
export function explainUnknown(first: string): (error: unknown) => never {
  return (error) => {
    const isUnknown = error instanceof HoldfastError && error.fields?.reason === 'unknown-query';
    if (!isUnknown) throw error;
    const message = `the node runs an older release: this takes ${first} or a later one`;
    throw new HoldfastError('wrong-version', message, { cause: error });
  };
}

/** The revision in a call's options; 0 when the call is about the present. */
export function revisionIn({ revision = 0 }: { readonly revision?: number }): Revision {
  return wholeNumber(revision, 'revision') as Revision;
}
