/**
 * Lease ids: a second, 64-bit name for sessions. A client may choose it; otherwise it is derived
 * from the session's id. Lease ids are strings, because JavaScript numbers have 53 bits.
 */
import { supports, type ByteReader, type ByteWriter } from '../../base/index.ts';
import type { LeaseId, SessionId } from './basics.ts';

/** The lease id that stands for no session. */
export const NO_LEASE: LeaseId = '0'.repeat(16) as LeaseId;

/** The length of an encoded lease id. */
export const LEASE_BYTES = 8;

const HALF = 8;
/** The lowest lease id that is too large to be a session id. */
const BEYOND_SESSIONS = leaseWith(2 ** 53);
const FIRST_NEGATIVE = '8';
/**
 * The first hex digit of a lease id that is derived from a session id, from level 4 on. Such ids
 * begin at 2^61.
 */
const DERIVED = '2';

/** A session's id in the form of a lease id. */
export function leaseWith(session: number): LeaseId {
  return session.toString(16).padStart(2 * HALF, '0') as LeaseId;
}

/** The inverse of `leaseWith`; 0 for a number that is no session's id. */
export function sessionIn(lease: LeaseId): SessionId {
  return (lease < BEYOND_SESSIONS ? Number.parseInt(lease, 16) : 0) as SessionId;
}

/** The lease id of a session whose client chose none. */
export function derivedLease(session: SessionId, level: number): LeaseId {
  const own = leaseWith(session);
  return supports(level, 'leaseIdSpace') ? ((DERIVED + own.slice(1)) as LeaseId) : own;
}

/** The session whose derived lease id is `lease`; 0 if no session id gives it. */
export function sessionDeriving(lease: LeaseId, level: number): SessionId {
  if (!supports(level, 'leaseIdSpace')) return sessionIn(lease);
  return sessionIn(lease.startsWith(DERIVED) ? (`0${lease.slice(1)}` as LeaseId) : NO_LEASE);
}

/** Compares two ids as signed numbers, and returns a negative number, 0 or a positive number. */
export function compareLeases(one: LeaseId, other: LeaseId): number {
  if (one === other) return 0;
  const isNegative = one >= FIRST_NEGATIVE;
  if (isNegative !== other >= FIRST_NEGATIVE) return isNegative ? -1 : 1;
  return one < other ? -1 : 1;
}

export function writeLease(writer: ByteWriter, lease: LeaseId): void {
  writer.u32(Number.parseInt(lease.slice(HALF), 16)).u32(Number.parseInt(lease.slice(0, HALF), 16));
}

export function readLease(reader: ByteReader): LeaseId {
  const low = half(reader.u32());
  return (half(reader.u32()) + low) as LeaseId;
}

function half(word: number): string {
  return word.toString(16).padStart(HALF, '0');
}
