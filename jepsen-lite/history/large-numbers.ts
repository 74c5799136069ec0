/**
 * Numbers beyond 2^53 would be rounded, so that two different ones could become equal. They are
 * read as the text of their digits instead.
 */

const LITERAL = /^\+?(-?)(\d+)\.?(\d*)(?:e([+-]?\d+))?$/i;
const MAY_HAVE_LARGE = /\d(?:\d{15}|[eE])/;
const TEXT_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** A number that ends with more zeros is written with an exponent. */
const MAX_ZEROS = 100;

/**
 * Parses a JSON or EDN number. One beyond 2^53 becomes a canonical string, so that equal numbers
 * stay equal.
 */
export function exactNumber(literal: string): number | string {
  const number = Number(literal);
  if (Math.abs(number) <= Number.MAX_SAFE_INTEGER) return number;
  const [, sign, whole, fraction = '', power = '0'] = LITERAL.exec(literal)!;
  const padded = `${whole}${fraction}`.replace(/^0+/, '');
  let { length } = padded;
  while (padded[length - 1] === '0') length--;
  const zeros = Number(power) - fraction.length + padded.length - length;
  const end = zeros >= 0 && zeros <= MAX_ZEROS ? '0'.repeat(zeros) : `e${zeros}`;
  return `${sign}${padded.slice(0, length)}${end}`;
}

/** Like `JSON.parse`, but numbers beyond 2^53 become strings, as in `exactNumber`. */
export function parseExactly(text: string): unknown {
  const value: unknown = JSON.parse(text);
  if (!MAY_HAVE_LARGE.test(text)) return value;
  const exact = text.replace(TEXT_OR_NUMBER, (token) => {
    const number = token.startsWith('"') ? 0 : exactNumber(token);
    return typeof number === 'string' ? `"${number}"` : token;
  });
  return exact === text ? value : JSON.parse(exact);
}

/** Whether the value is the text of a whole number beyond 2^53. */
export function isLargeInteger(value: unknown): value is string {
  return typeof value === 'string' && /^-?\d{16,}$/.test(value) && !Number.isSafeInteger(+value);
}

/** Returns the suffix for the message of a rule that a large number has broken. */
export function largeText(value: string): string {
  return `, not ${value}: a number beyond 2^53 can only be a value or a name`;
}
