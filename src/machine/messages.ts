/** Validates, encodes and decodes commands, queries and their results. */
import { HoldfastError, isBytes, messageOf } from '../base/index.ts';
import { decodeMessage, encodeMessage, type CommandCodec } from '../client/machines/messages.ts';
import { CommandKind } from '../registry/index.ts';
import { unawaited } from '../system/index.ts';
import { checkJsonLimits } from '../machine-state/json-limits.ts';
import { checkJson, MAX_DEPTH } from '../machine-state/json.ts';

export * from '../client/machines/messages.ts';
export { CommandKind, QueryKind } from '../registry/index.ts';

/**
 * Like `decodeMessage`, for untrusted bytes from a client.
 * @throws HoldfastError `invalid-value` for a query that Holdfast's own client would not send
 */
export function decodeQuery(bytes: Uint8Array): unknown {
  checkJsonLimits(bytes, 'the query', MAX_DEPTH);
  const query = decodeMessage(bytes);
  if (query !== undefined) checkIsJson(query, 'the query');
  return query;
}

/** @throws HoldfastError `invalid-value` for a command that its codec or JSON cannot express */
export function encodeCommand<C>(command: C, codec: CommandCodec<C> | undefined): Uint8Array {
  if (codec === undefined) {
    checkIsJson(command, 'the command');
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
export function checkIsJson(value: unknown, what: string): void {
  try {
    checkJson(value);
  } catch (cause) {
    const text = `${what} cannot be sent as JSON: ${messageOf(cause)}`;
    throw new HoldfastError('invalid-value', text, { cause });
  }
}

export function encodeApplied(index: number, result: unknown): Uint8Array {
  return Buffer.from(`${index} ${JSON.stringify(result) ?? ''}`);
}

/** Encodes the result of a query. `undefined` is encoded as no bytes. */
export function encodeQueryResponse(value: unknown): Uint8Array {
  if (value === undefined) return new Uint8Array(0);
  checkIsJson(value, 'the response');
  return Buffer.from(JSON.stringify(value));
}
