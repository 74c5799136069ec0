import {
  decodeSessionMetadata,
  type PastSession,
  type SessionInfo,
} from '../../registry/schema/index.ts';
import type { SessionDetails } from '../api/sessions.ts';
import { textOf } from '../values/records.ts';
import { withReadableJson } from '../values/readable-json.ts';

/** Converts a registry session to its public type. */
export function sessionDetails(session: SessionInfo): SessionDetails {
  const { id, ttlMs, openedAt, trapExits, keys } = session;
  const { client, metadata } = decodeSessionMetadata(session.metadata);
  return withReadableJson({
    id,
    ttlMs,
    label: textOf(session.label),
    ...(client === undefined ? {} : { client }),
    // Copied, because the decoded bytes are a view into the whole received message.
    metadata: new Uint8Array(metadata),
    sinceClusterTime: openedAt,
    trapExits,
    keys,
  });
}

/** Like `sessionDetails`, for a session that may have ended. */
export function pastSessionDetails(session: PastSession): SessionDetails {
  const details = sessionDetails(session);
  const { end } = session;
  if (end === undefined) return details;
  return Object.assign(details, { untilClusterTime: end.time, end: end.why });
}
