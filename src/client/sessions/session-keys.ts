/** Reads one session with the names of its keys. */
import { HoldfastError } from '../../base/index.ts';
import { NO_LEASE, type ByteString, type SessionId } from '../../registry/schema/index.ts';
import type { SessionKeysOptions, SessionWithKeys } from '../api/session-list.ts';
import { resultOf } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { consistencyOf, wholeNumber } from '../values/arguments.ts';
import { encodeKey, textOf } from '../values/records.ts';
import { timeLeft } from './renewals.ts';
import { sessionDetails } from './session-details.ts';

/** Implements `Registry.session`. Resolves to undefined if the session is not open. */
export async function sessionWithKeys(
  calls: RegistryCalls,
  id: number,
  options: SessionKeysOptions,
): Promise<SessionWithKeys | undefined> {
  const deadline = calls.deadline(options, 'sessionKeys');
  const session = wholeNumber(id, 'session') as SessionId;
  const limit = wholeNumber(options.limit ?? 0, 'limit');
  const consistency = consistencyOf(options);
  const names: ByteString[] = [];
  let after = options.after === undefined ? '' : encodeKey(options.after, 'after');
  if (session === 0) return undefined;
  try {
    for (;;) {
      const left = limit === 0 ? 0 : limit - names.length;
      const query = { type: 'session', session, lease: NO_LEASE, after, limit: left } as const;
      const page = resultOf(await calls.query(query, consistency, deadline), 'session');
      for (const name of page.names) names.push(name);
      after = names.at(-1) ?? after;
      if (page.more && (limit === 0 || names.length < limit)) continue;
      const time = await timeLeft(calls, session, deadline);
      if (time === undefined) return undefined;
      return Object.assign(sessionDetails(page.session), time, { keyNames: names.map(textOf) });
    }
  } catch (error) {
    const isGone = error instanceof HoldfastError && error.code === 'session-expired';
    if (isGone) return undefined;
    throw error;
  }
}
