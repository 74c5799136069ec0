/**
 * Commands, queries and their answers as bytes. The first byte of a command or query tells its
 * kind. Commands stay in the log, so a released kind keeps its meaning.
 */
import { HoldfastError, isBytes, messageOf } from '../base/index.ts';
import { unawaited } from '../system/index.ts';
import { checkJsonLimits } from './json-limits.ts';
import { checkJson, MAX_DEPTH } from './state/json.ts';

/** Turns commands into bytes and back. `decode` runs on every replica, with the same result. */
export interface CommandCodec<C> {
  encode(command: C): Uint8Array;
  decode(bytes: Uint8Array): C;
}

export const CommandKind = {
  /** A command of the user. */
  own: 0x63,
  /** The ids of effects that are done. */
  acknowledgement: 0x61,
  /** From level 4 on: failed calls of the handler of effects. */
  failures: 0x66,
  /** From level 4 on: the ids of dead letters that run again, or are deleted. */
  retry: 0x72,
  discard: 0x64,
} as const;

export const QueryKind = {
  /** A query of the user. */
  own: 0x71,
  /** The first effects that are not acknowledged. */
  pending: 0x70,
} as const;

/** `kind`, then the JSON of the value. */
export function encodeMessage(kind: number, value: unknown): Uint8Array {
  return Buffer.from(String.fromCharCode(kind) + (JSON.stringify(value) ?? ''));
}

/** The text behind the kind. */
export function decodeMessage(bytes: Uint8Array): unknown {
  const text = utf8(bytes, 1);
  return text === '' ? undefined : JSON.parse(text);
}

/**
 * Like `decodeMessage`, for bytes that any client may have made.
 *
 * @throws HoldfastError `invalid-value` for a query that our client does not send
 */
export function decodeQuery(bytes: Uint8Array): unknown {
  checkJsonLimits(bytes, 'the query', MAX_DEPTH);
  const query = decodeMessage(bytes);
  if (query !== undefined) refuseUnlessJson(query, 'the query');
  return query;
}

/** @throws HoldfastError `invalid-value` for a command that its codec or JSON cannot express */
export function encodeCommand<C>(command: C, codec: CommandCodec<C> | undefined): Uint8Array {
  if (codec === undefined) {
    refuseUnlessJson(command, 'the command');
    return encodeMessage(CommandKind.own, command);
  }
  const body = unawaited('a codec', codec.encode(command));
  if (!isBytes(body)) {
    throw new HoldfastError('invalid-value', 'the codec must make a Uint8Array of a command');
  }
  const bytes = Buffer.allocUnsafe(body.length + 1);
  bytes[0] = CommandKind.own;
  bytes.set(body, 1);
  return bytes;
}

/** @throws HoldfastError `invalid-value` that names the part that JSON cannot express */
export function refuseUnlessJson(value: unknown, what: string): void {
  try {
    checkJson(value);
  } catch (cause) {
    const text = `${what} cannot be sent as JSON: ${messageOf(cause)}`;
    throw new HoldfastError('invalid-value', text, { cause });
  }
}

/** What a command returned, and where it is in the log. */
export interface Applied<R> {
  readonly result: R;
  /**
   * The log index of the command, or a higher number where several commands share an entry. No
   * other command has it, and later ones have higher ones.
   */
  readonly index: number;
}

export function encodeApplied(index: number, result: unknown): Uint8Array {
  return Buffer.from(`${index} ${JSON.stringify(result) ?? ''}`);
}

export function decodeApplied<R>(bytes: Uint8Array): Applied<R> {
  const text = utf8(bytes, 0);
  const end = text.indexOf(' ');
  const json = text.slice(end + 1);
  const result = json === '' ? undefined : JSON.parse(json);
  return { result, index: Number(text.slice(0, end)) };
}

/** The answer to a query. It has no bytes if there is none. */
export function encodeAnswer(value: unknown): Uint8Array {
  if (value === undefined) return new Uint8Array(0);
  refuseUnlessJson(value, 'the answer');
  return Buffer.from(JSON.stringify(value));
}

export function decodeAnswer(bytes: Uint8Array): unknown {
  return bytes.length === 0 ? undefined : JSON.parse(utf8(bytes, 0));
}

/** A view of Node's buffers decodes short texts faster than a `TextDecoder`. */
function utf8(bytes: Uint8Array, from: number): string {
  const { buffer, byteOffset, length } = bytes;
  return Buffer.from(buffer, byteOffset + from, length - from).toString();
}
