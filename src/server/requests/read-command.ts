import { MalformedBytesError } from '../../base/index.ts';
import {
  decodeQuery,
  decodeWithin,
  defaultLimits,
  MAX_COMMAND_ITEMS,
  type DecodedCommand,
  type RegistryQuery,
} from '../../registry/index.ts';

const UNCHECKED = { ...defaultLimits, maxTxnOps: MAX_COMMAND_ITEMS };

/**
 * Returns undefined for a malformed command, which `apply` rejects. Also for a command with very
 * long lists, unless it `wasApplied`: a log line must not cost the work that the rejection saved.
 */
export function readCommand(bytes: Uint8Array, wasApplied = false): DecodedCommand | undefined {
  const read = unlessMalformed(() => decodeWithin(bytes, wasApplied ? undefined : UNCHECKED));
  return read !== undefined && 'command' in read ? read : undefined;
}

/** Returns undefined for a malformed query. */
export function readQuery(bytes: Uint8Array): RegistryQuery | undefined {
  return unlessMalformed(() => decodeQuery(bytes));
}

function unlessMalformed<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (error instanceof MalformedBytesError) return undefined;
    throw error;
  }
}
