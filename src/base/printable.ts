/**
 * Log lines, error messages and the output of the command line contain names and reasons from other
 * programs. These must not begin new lines, nor control the terminal.
 */

/**
 * Matches control characters, line ends, lone surrogates, and characters that change the direction
 * of text.
 */
const UNPRINTABLE = /[\p{Cc}\p{Cs}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;
const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\t': '\\t', '\r': '\\r' };
/** The default length limit of `oneLine`: longer than any message of Holdfast itself. */
const MAX_CHARS = 4_000;

function escaped(char: string): string {
  const hex = char.charCodeAt(0).toString(16);
  return SHORT[char] ?? (hex.length > 2 ? `\\u${hex}` : `\\x${hex.padStart(2, '0')}`);
}

/** Escapes everything that should not be printed, whatever the length. */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, escaped);
}

/** Escapes the unprintable characters in a text, and truncates the result to `maxChars`. */
export function oneLine(text: string, maxChars: number = MAX_CHARS): string {
  // One character more than the limit shows whether the text must be truncated.
  const shown = printable(text.slice(0, maxChars + 1));
  return shown.length > maxChars ? `${shown.slice(0, maxChars - 1)}…` : shown;
}

/**
 * Escapes the unprintable characters that `JSON.stringify` leaves, in a form that every JSON reader
 * accepts.
 */
export function printableJson(json: string): string {
  return json.replace(UNPRINTABLE, (char) => {
    return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}
