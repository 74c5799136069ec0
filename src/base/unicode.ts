/** Compares and checks text that people type, which keyboards and programs encode differently. */

/**
 * Matches long runs of combining marks. Runs of fewer than 8 cost no more to normalize than other
 * text.
 */
const MARK_RUN = /\p{M}{8,1025}/gu;
/**
 * The work limit for normalization, which sorts each run of marks in quadratic time. Any text of
 * 1,024 characters stays within it.
 */
const MAX_SORT_STEPS = 1024 ** 2;

/**
 * Returns the text in Unicode's composed form (NFC), in linear time. Text with runs of combining
 * marks that no language has, and that would take too long, is returned unchanged.
 *
 * The result depends on the Unicode version of Node.js, so it must not decide what `apply` does.
 */
export function composed(text: string): string {
  let steps = 0;
  for (const [run] of text.matchAll(MARK_RUN)) {
    steps += run.length ** 2;
    if (steps > MAX_SORT_STEPS) return text;
  }
  return text.normalize('NFC');
}

/**
 * Describes signs that a new password or name was decoded with the wrong encoding, which would make
 * it impossible to type. Returns undefined if there are none.
 */
export function decodingFault(text: string): string | undefined {
  if (text.startsWith('\ufeff')) return 'begins with a byte order mark';
  return /[\ufffd\p{Surrogate}]/u.test(text) ? 'is not valid UTF-8' : undefined;
}
