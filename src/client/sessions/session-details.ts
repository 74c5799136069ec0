import {
  decodeSessionMetadata,
  type PastSession,
  type SessionInfo,
} from '../../registry/schema/index.ts';
import type { SessionDetails } from '../api/sessions.ts';
import { textOf } from '../values/records.ts';

/** Converts a session of the registry to one for users. */
export function sessionDetails(session: SessionInfo): SessionDetails {
  const { id, ttlMs, openedAt, trapExits, keys } = session;
  const { client, metadata } = decodeSessionMetadata(session.metadata);
  return {
    id,
    ttlMs,
    label: textOf(session.label),
    ...(client === undefined ? {} : { client }),
    // Copies the bytes: the decoded ones are a view of the whole message that arrived.
    metadata: new Uint8Array(metadata),
    openedAt,
    trapExits,
    keys,
  };
}

/** The same for a session that may have ended. */
export function pastSessionDetails(session: PastSession): SessionDetails {
  const details = sessionDetails(session);
  const { end } = session;
  return end === undefined ? details : { ...details, endedAt: end.time, end: end.why };
}
