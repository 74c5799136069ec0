/** Keeps the fields of refusals from replicas and clients that cannot read them. */
import { ByteWriter, ERROR_FIELDS_LEVEL } from '../../../base/index.ts';
import type { RegistryRefusal } from '../types.ts';
import { resultsIn, writeResults } from './batch.ts';
import { decodeResult, encodeResult, isRefusal } from './result.ts';

/** Returns a result or an answer as a cluster of this level has it. */
export function atLevel<T extends { readonly type: string }>(
  result: T | RegistryRefusal,
  level: number,
): T | RegistryRefusal {
  return level < ERROR_FIELDS_LEVEL && isError(result) ? withoutFields(result) : result;
}

function isError(result: { readonly type: string }): result is RegistryRefusal {
  return result.type === 'error';
}

function withoutFields({ type, code, message }: RegistryRefusal): RegistryRefusal {
  return { type, code, message };
}

/** Returns an encoded result or answer as clients before release 0.4.0 read it. */
export function encodedWithoutFields(bytes: Uint8Array): Uint8Array {
  const result = isRefusal(bytes) ? decodeResult(bytes) : undefined;
  return result?.type === 'error' ? encodeResult(withoutFields(result)) : bytes;
}

/** Like `encodedWithoutFields`, for the response to a command or to a batch of commands. */
export function resultsWithoutFields(payload: Uint8Array): Uint8Array {
  const results = resultsIn(payload);
  if (!results.some(isRefusal)) return payload;
  if (results[0] === payload) return encodedWithoutFields(payload);
  const writer = new ByteWriter(payload.length);
  writeResults(writer, results.map(encodedWithoutFields));
  return writer.finish();
}
