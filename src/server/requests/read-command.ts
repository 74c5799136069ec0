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
 * Decodes a command for inspection, such as logging. Returns undefined if it is malformed. Unless
 * `wasApplied`, also returns undefined if it has too many list items: such a command is rejected to
 * avoid the cost of decoding it, and logging must not incur that cost.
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
