/** Reads bytes and whole numbers in the forms that the JSON mapping of proto3 allows. */

const STANDARD = /^[A-Za-z0-9+/]*$/;
const URL_SAFE = /^[A-Za-z0-9_-]*$/;
/** The bounds keep the work small. No number of 64 bits needs more. */
const DECIMAL = /^(-?\d{1,40})(?:\.(\d{1,40}))?(?:[eE]([+-]?\d{1,2}))?$/;

/**
 * Takes either alphabet, with all of its padding or none, and with line breaks. Undefined for
 * anything else, of which `Buffer.from` would make some bytes.
 */
export function bytesIn(value: unknown): Buffer | undefined {
  if (typeof value !== 'string') return undefined;
  const text = value.includes('\n') ? value.replaceAll(/\r?\n/g, '') : value;
  const padding = text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
  if (padding > 0 ? text.length % 4 !== 0 : text.length % 4 === 1) return undefined;
  const digits = text.slice(0, text.length - padding);
  return STANDARD.test(digits) || URL_SAFE.test(digits) ? Buffer.from(digits, 'base64') : undefined;
}

/** Takes a number or a string, also with a fraction or an exponent, if its value is whole. */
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
