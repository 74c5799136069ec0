/** The machine-readable fields of an error, and their encoding. */
import type { ByteReader, ByteWriter } from './bytes.ts';
import { FieldReader, FieldWriter } from './tagged-fields.ts';
import { oneLine } from './printable.ts';

const REASONS = [
  'anonymous',
  'certificate-expired',
  'duplicate-key',
  'out-of-order',
  'recovering',
  'unknown-query',
] as const;

/**
 * Distinguishes causes that share an error code. Later releases may add more.
 * - `anonymous`: `denied` for a client that has not logged in.
 * - `certificate-expired`: `wrong-certificate` for a certificate or authority that has expired.
 * - `duplicate-key`: `invalid-argument` for a transaction that changes a key twice.
 * - `out-of-order`: a write did not arrive in the order of the calls. The client sends it again.
 * - `recovering`: `locked` or `overloaded` while a recovered cluster grants no locks or jobs yet.
 * - `unknown-query`: `invalid-command` from a node whose release does not know the query.
 */
export type ErrorReason = (typeof REASONS)[number];

/** The machine-readable details of an error. Each field is absent where it does not apply. */
export interface ErrorFields {
  /** The name of the limit that rejected the call, such as `maxValueBytes`. */
  readonly limit?: string;
  /** The value of the limit that rejected the call. */
  readonly limitValue?: number;
  /** After `overloaded`: the node accepts the call again after this many milliseconds. */
  readonly retryAfterMs?: number;
  /** After `locked`: the session that holds the lock, if it is the only holder. */
  readonly holder?: number;
  /** After `session-expired`: the session that is not open. */
  readonly session?: number;
  readonly reason?: ErrorReason;
}

/** Marks a wait for an absent member, which may last. It is a symbol, since it is not public. */
const AWAITS_MEMBER = Symbol('awaitsMember');

export function awaitingMember(fields: ErrorFields): ErrorFields {
  return Object.assign({ [AWAITS_MEMBER]: true }, fields);
}

export function awaitsMember(fields: ErrorFields | undefined): boolean {
  return fields !== undefined && AWAITS_MEMBER in fields;
}

/** The fields of an error that a limit causes. */
export function limitFields(limit: string, limitValue: number): ErrorFields {
  return { limit, limitValue };
}

/**
 * The tag of each field. These numbers go on the wire and into snapshots: add new ones, never
 * change one.
 */
const Field = {
  limit: 1,
  limitValue: 2,
  retryAfterMs: 3,
  holder: 4,
  session: 5,
  reason: 6,
  awaitsMember: 7,
};
const NUMBERS = ['limitValue', 'retryAfterMs', 'holder', 'session'] as const;
const MAX_NAME_CHARS = 100;

/** Encodes the fields in a fixed order, so that equal fields give equal bytes. */
export function writeErrorFields(writer: ByteWriter, fields: ErrorFields): void {
  const record = new FieldWriter();
  if (fields.limit !== undefined) record.text(Field.limit, fields.limit);
  for (const name of NUMBERS) {
    const value = fields[name];
    // Omit a number that has no encoding, such as a node's limit of `Infinity`.
    if (value !== undefined && Number.isSafeInteger(value) && value >= 0) {
      record.number(Field[name], value);
    }
  }
  if (fields.reason !== undefined) record.text(Field.reason, fields.reason);
  if (awaitsMember(fields)) record.number(Field.awaitsMember, 1);
  writer.bytes(record.finish());
}

/**
 * Decodes the fields, skipping fields and reasons that only later releases know. Throws
 * `MalformedBytesError`.
 */
export function readErrorFields(reader: ByteReader): ErrorFields {
  const record = new FieldReader(reader.bytes());
  const fields: { -readonly [Name in keyof ErrorFields]: ErrorFields[Name] } = {};
  if (record.has(Field.limit)) fields.limit = oneLine(record.text(Field.limit), MAX_NAME_CHARS);
  for (const name of NUMBERS) {
    if (record.has(Field[name])) fields[name] = record.number(Field[name]);
  }
  const reason = REASONS.find((known) => known === record.text(Field.reason));
  if (reason !== undefined) fields.reason = reason;
  return record.has(Field.awaitsMember) ? awaitingMember(fields) : fields;
}
