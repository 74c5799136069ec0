/**
 * Limits on JSON that reaches a machine from outside, checked before it is parsed. Deep JSON would
 * overflow the stack in the user's code, which stops the node, and very many objects would block
 * its thread. From cluster level 4 these limits decide which commands are rejected. All replicas
 * must agree on that, so changing a limit requires a new level.
 */
import { endOfJsonString, HoldfastError } from '../base/index.ts';

/**
 * Maximum nesting depth of JSON in a registry key that `apply` reads, and in a command with a JSON
 * codec. Only nodes check this limit; clients do not.
 */
export const MAX_VALUE_DEPTH = 256;
/**
 * Maximum total of objects, arrays and properties in the JSON that a machine parses. Scalar array
 * elements are far cheaper to parse, and are not counted.
 */
export const MAX_JSON_PARTS = 100_000;

const [QUOTE, COLON] = [0x22, 0x3a];
const [OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d];

/**
 * Checks JSON against the limits without parsing it. Returns `partsBefore` plus the number of
 * objects, arrays and properties. Syntax errors are left to the parser.
 * @throws HoldfastError `invalid-value` if a limit is exceeded
 */
export function checkJsonLimits(
  bytes: Uint8Array,
  what: string,
  maxDepth: number,
  partsBefore = 0,
): number {
  let parts = partsBefore;
  let depth = 0;
  for (let at = 0; at < bytes.length && parts <= MAX_JSON_PARTS; at++) {
    const byte = bytes[at]!;
    if (byte === QUOTE) at = endOfJsonString(bytes, at);
    else if (byte === COLON) parts += 1;
    else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) depth -= 1;
    else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) {
      parts += 1;
      depth += 1;
      if (depth > maxDepth) throw limitError(what, `is nested deeper than ${maxDepth} levels`);
    }
  }
  if (parts <= MAX_JSON_PARTS) return parts;
  const others = partsBefore > 0 ? ', with those before it in its transaction' : '';
  throw limitError(what, `has more than ${MAX_JSON_PARTS} objects, arrays and properties${others}`);
}

function limitError(what: string, why: string): HoldfastError {
  return new HoldfastError('invalid-value', `${what} ${why}`);
}
