/** The `session` query: one session with the names of its keys. */
import { registryError } from '../limit-checks.ts';
import { FIRST_CLIENT_KEY } from '../schema/reserved-keys.ts';
import type { ByteString } from '../schema/basics.ts';
import type { QueryResponse, RegistryQuery } from '../schema/query-types.ts';
import type { RegistryState } from '../state.ts';
import type { Session } from '../store/session-table.ts';
import { Page } from './page.ts';
import { openSession } from './past-sessions.ts';

/** The bytes that a key name counts for in a response, in addition to its length. */
const NAME_BYTES = 8;
/** The maximum number of names in one response. */
const MAX_NAMES = 8192;

export function sessionWithKeys(
  state: RegistryState,
  { session: id, lease, after, limit }: Extract<RegistryQuery, { type: 'session' }>,
): QueryResponse {
  const { revision, sessions } = state.store;
  const session = id === 0 ? sessions.withLease(lease) : sessions.get(id);
  if (session === undefined) {
    const what = id === 0 ? `a session with lease ${lease}` : `session ${id}`;
    return registryError(
      'session-expired',
      `${what} is not open: it expired, was closed, or never was`,
      id === 0 ? {} : { session: id },
    );
  }
  const { names, more } = namesAfter(state, session, after);
  const page = new Page<ByteString>(limit);
  for (const name of names) if (!page.add(name, NAME_BYTES + name.length)) break;
  return {
    type: 'session',
    revision,
    session: openSession(session),
    lease: sessions.leaseOf(session.id),
    names: page.items,
    more: more || page.more,
  };
}

/**
 * The first names after `after`, in order. A session may own very many keys, which are unordered,
 * so the list is repeatedly sorted and trimmed to what a response can hold.
 */
function namesAfter(
  { store }: RegistryState,
  { keys }: Session,
  after: ByteString,
): { readonly names: readonly ByteString[]; readonly more: boolean } {
  let names: ByteString[] = [];
  /** The first name that is known not to fit in the response. */
  let end: ByteString | undefined;
  for (const { key, latest } of keys) {
    if (key <= after || key < FIRST_CLIENT_KEY || store.locks.isQueueEntry(latest)) continue;
    if (end !== undefined && key >= end) continue;
    names.push(key);
    if (names.length < 2 * MAX_NAMES) continue;
    names = names.toSorted(inOrder);
    end = names[MAX_NAMES];
    names.length = MAX_NAMES;
  }
  names = names.toSorted(inOrder);
  const more = end !== undefined || names.length > MAX_NAMES;
  return { names: names.slice(0, MAX_NAMES), more };
}

function inOrder(one: ByteString, other: ByteString): number {
  return one < other ? -1 : 1;
}
