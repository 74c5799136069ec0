/** Parses bytes and integers in the forms that proto3's JSON mapping allows. */

const STANDARD = /^[A-Za-z0-9+/]*$/;
const URL_SAFE = /^[A-Za-z0-9_-]*$/;
/** Matches a decimal number. The digit limits keep parsing cheap, and fit every 64-bit integer. */
const DECIMAL = /^(-?\d{1,40})(?:\.(\d{1,40}))?(?:[eE]([+-]?\d{1,2}))?$/;

/**
 * Decodes base64 in either alphabet, with full padding or none, and with line breaks. Returns
 * undefined for invalid input, which `Buffer.from` would silently accept.
 */
export function bytesIn(value: unknown): Buffer | undefined {
  if (typeof value !== 'string') return undefined;
  const text = value.includes('\n') ? value.replaceAll(/\r?\n/g, '') : value;
  const padding = text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
  if (padding > 0 ? text.length % 4 !== 0 : text.length % 4 === 1) return undefined;
  const digits = text.slice(0, text.length - padding);
  return STANDARD.test(digits) || URL_SAFE.test(digits) ? Buffer.from(digits, 'base64') : undefined;
}

/**
 * Accepts a number or a string, even with a fraction or an exponent, if its value is an integer.
 */
export function wholeNumberIn(value: unknown): bigint | undefined {
  if (typeof value !== 'string' && typeof value !== 'number') return undefined;
  const [, whole, fraction = '', exponent = '0'] = DECIMAL.exec(String(value)) ?? [];
  if (whole === undefined) return undefined;
  const digits = BigInt(whole + fraction);
  const shift = Number(exponent) - fraction.length;
  const scale = 10n ** BigInt(Math.abs(shift));
  if (shift >= 0) return digits * scale;
  return digits % scale === 0n ? digits / scale : undefined;
}
