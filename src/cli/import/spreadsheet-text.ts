/** Escapes cells with apostrophes, so that a spreadsheet neither runs nor converts their text. */

/** The encoding of an escaped key or value. Base64 needs no such mark: it has no apostrophes. */
export const ESCAPED = 'escaped';

/** The four escapes are the full-width forms of `=+-@`, which Japanese spreadsheets accept. */
const FORMULA = String.raw`(?:["']|[^\S\t\r\n])*[=+\-@\uff1d\uff0b\uff0d\uff20]`;
/** Characters that may end a cell, depending on the spreadsheet's locale. */
const SEPARATOR = String.raw`[;\t\r\n]`;

const HAS_FORMULA = new RegExp(String.raw`^[\t\r\n]|(?:^|${SEPARATOR})${FORMULA}`);
const INNER_STARTS = new RegExp(`(?<=${SEPARATOR})(?='|${FORMULA})`, 'g');
const ESCAPES = new RegExp(`(?<=^|${SEPARATOR})'`, 'g');

/**
 * What a spreadsheet may read as a number, an amount, a date, a time or a boolean, and outer
 * spaces, which it saves without their quotes.
 */
const CONVERTED = [
  /^ | $/,
  /^[\s(.,\p{Sc}]*\d/u,
  /^\s*(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]{0,6}[ ./-]*\d/i,
  /^\s*(?:true|false)\s*$/i,
];
/** A whole number that a spreadsheet saves as it was. From 12 digits on, Excel rounds it. */
const SAFE_NUMBER = /^(?:0|[1-9]\d{0,10})$/;

/** Returns the text as a spreadsheet keeps it, which is the same text if nothing is at risk. */
export function escaped(text: string): string {
  if (SAFE_NUMBER.test(text)) return text;
  const isAtRisk = HAS_FORMULA.test(text) || CONVERTED.some((pattern) => pattern.test(text));
  return isAtRisk ? `'${text.replaceAll(INNER_STARTS, "'")}` : text;
}

/** Restores a text that `escaped` has changed. */
export function unescaped(text: string): string {
  return text.replaceAll(ESCAPES, '');
}
