import { ByteWriter, MalformedBytesError, type ByteReader } from '../../../base/index.ts';
import { LEASE_BYTES, readLease, writeLease } from '../lease-id.ts';
import type { LeaseResponse, LeaseQuery, LeaseState } from '../types.ts';
import type { LeaseId, SessionId } from '../basics.ts';
import { openReader, readCount, readNumbers, writeNumbers, writeVersion } from './format.ts';

/** These numbers are sent between clients and leaders: add new ones, never change one. */
const Tag = { keepAlive: 1, leases: 2 } as const satisfies Record<LeaseQuery['type'], number>;
/** The tag of the prefix that carries the calling client's login. */
const LOGIN = 3;
const RENEW = 1;
const ARE_SESSIONS = 2;

/** Encodes a keep-alive or lease query, which the leader's `SessionLeases` serves. */
export function encodeLeaseQuery(query: LeaseQuery): Uint8Array {
  const ids = query.type === 'keepAlive' ? query.sessions : query.leases;
  const writer = new ByteWriter(32 + ids.length * LEASE_BYTES);
  writeVersion(writer);
  writer.u8(Tag[query.type]);
  if (query.type === 'keepAlive') {
    writeNumbers(writer, query.sessions);
  } else {
    const flags = (query.renew ? RENEW : 0) | (query.areSessions ? ARE_SESSIONS : 0);
    writer.u8(flags).varint(query.leases.length);
    for (const lease of query.leases) writeLease(writer, lease);
  }
  return writer.finish();
}

/**
 * Prefixes an encoded query with the client's login, so that the leader knows the caller. Guests
 * have no login, so their query is returned unchanged.
 */
export function withLeaseLogin(login: number, query: Uint8Array): Uint8Array {
  if (login === 0) return query;
  const writer = new ByteWriter(16 + query.length);
  writeVersion(writer);
  return writer.u8(LOGIN).varint(login).raw(query).finish();
}

/** Whether a login precedes a query. Only nodes may write it. */
export function hasLeaseLogin(bytes: Uint8Array): boolean {
  return bytes[1] === LOGIN;
}

/** Separates a query from the login before it. Throws `MalformedBytesError`. */
export function splitLeaseLogin(bytes: Uint8Array): {
  readonly login: number;
  readonly query: Uint8Array;
} {
  if (!hasLeaseLogin(bytes)) return { login: 0, query: bytes };
  const reader = openReader(bytes, 'lease query');
  reader.u8();
  return { login: reader.varint(), query: bytes.subarray(reader.offset) };
}

/**
 * Throws `MalformedBytesError` for bytes that `encodeLeaseQuery` cannot have made, and for a query
 * that names more than `maxIds` sessions or leases.
 */
export function decodeLeaseQuery(bytes: Uint8Array, maxIds?: number): LeaseQuery {
  return decode(bytes, 'lease query', (reader, tag) => {
    if (maxIds !== undefined) reader.itemsLeft = maxIds;
    if (tag === Tag.keepAlive) {
      return { type: 'keepAlive', sessions: readNumbers(reader) as SessionId[] };
    }
    const flags = reader.u8();
    if (flags > (RENEW | ARE_SESSIONS)) throw new MalformedBytesError(`lease flags ${flags}`);
    const leases: LeaseId[] = [];
    for (let left = readCount(reader, LEASE_BYTES); left > 0; left--)
      leases.push(readLease(reader));
    const renew = (flags & RENEW) !== 0;
    return { type: 'leases', renew, areSessions: (flags & ARE_SESSIONS) !== 0, leases };
  });
}

/** Encodes the leader's response to a keep-alive or lease query. */
export function encodeLeaseResponse(response: LeaseResponse): Uint8Array {
  const writer = new ByteWriter();
  writeVersion(writer);
  writer.u8(Tag[response.type]);
  if (response.type === 'keepAlive') {
    writeNumbers(writer, response.ttlMs);
  } else {
    writer.varint(response.leases.length);
    for (const { ttlMs, remainingMs } of response.leases) writer.varint(ttlMs).varint(remainingMs);
  }
  return writer.finish();
}

/** Throws `MalformedBytesError` for bytes that `encodeLeaseResponse` cannot have made. */
export function decodeLeaseResponse(bytes: Uint8Array): LeaseResponse {
  return decode(bytes, 'lease response', (reader, tag) => {
    if (tag === Tag.keepAlive) return { type: 'keepAlive', ttlMs: readNumbers(reader) };
    const leases: LeaseState[] = [];
    for (let left = readCount(reader, 2); left > 0; left--) {
      leases.push({ ttlMs: reader.varint(), remainingMs: reader.varint() });
    }
    return { type: 'leases', leases };
  });
}

function decode<T>(
  bytes: Uint8Array,
  what: string,
  read: (reader: ByteReader, tag: number) => T,
): T {
  const reader = openReader(bytes, what);
  const tag = reader.u8();
  if (tag !== Tag.keepAlive && tag !== Tag.leases) {
    throw new MalformedBytesError(`unknown ${what} type ${tag}`);
  }
  const decoded = read(reader, tag);
  reader.end();
  return decoded;
}
