/** Lists of addresses as flags and environment variables have them. */

/**
 * Parses `--discover`: `dns:...`, `srv:...` and `local:...` are returned unchanged, and addresses
 * as a list. In `dns:7400` and the like, the first part is a host name.
 */
export function parseDiscover(text: string): string | readonly string[] {
  return /^(?:dns|srv|local):(?!\d+(?:,|$))/.test(text) ? text : parseAddresses(text);
}

export function parseAddresses(text: string): readonly string[] {
  return text
    .split(',')
    .map((address) => address.trim())
    .filter((address) => address !== '');
}
