/** Strips the fields from errors, for replicas and clients that cannot read them. */
import { ByteWriter, ERROR_FIELDS_LEVEL } from '../../../base/index.ts';
import type { RegistryError } from '../types.ts';
import { resultsIn, writeResults } from './batch.ts';
import { decodeResult, encodeResult, isRejection } from './result.ts';

/** Returns a result or response in the form that a cluster of this level uses. */
export function atLevel<T extends { readonly type: string }>(
  result: T | RegistryError,
  level: number,
): T | RegistryError {
  return level < ERROR_FIELDS_LEVEL && isError(result) ? withoutFields(result) : result;
}

function isError(result: { readonly type: string }): result is RegistryError {
  return result.type === 'error';
}

function withoutFields({ type, code, message }: RegistryError): RegistryError {
  return { type, code, message };
}

/** Returns an encoded result or response in the form that clients before release 0.4.0 read. */
export function encodedWithoutFields(bytes: Uint8Array): Uint8Array {
  const result = isRejection(bytes) ? decodeResult(bytes) : undefined;
  return result?.type === 'error' ? encodeResult(withoutFields(result)) : bytes;
}

/** Like `encodedWithoutFields`, for the response to a command or to a batch of commands. */
export function resultsWithoutFields(payload: Uint8Array): Uint8Array {
  const results = resultsIn(payload);
  if (!results.some(isRejection)) return payload;
  if (results[0] === payload) return encodedWithoutFields(payload);
  const writer = new ByteWriter(payload.length);
  writeResults(writer, results.map(encodedWithoutFields));
  return writer.finish();
}
