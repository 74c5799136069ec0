/** Strips the structured `fields` from errors, for replicas and clients that cannot read them. */
import { ByteWriter, supports } from '../../../base/index.ts';
import type { RegistryError } from '../types.ts';
import { resultsIn, writeResults } from './batch.ts';
import { decodeResult, encodeResult, isRejection } from './result.ts';

/**
 * Strips the `fields` from an error if the cluster's level predates them. Other results pass as is.
 */
export function atLevel<T extends { readonly type: string }>(
  result: T | RegistryError,
  level: number,
): T | RegistryError {
  return !supports(level, 'errorFields') && isError(result) ? withoutFields(result) : result;
}

function isError(result: { readonly type: string }): result is RegistryError {
  return result.type === 'error';
}

function withoutFields({ type, code, message }: RegistryError): RegistryError {
  return { type, code, message };
}

/**
 * Strips the `fields` from an encoded error, for clients before release 0.4.0. Other results and
 * responses pass as is.
 */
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
