const EXHAUSTED_CODES: ReadonlySet<unknown> = new Set(['EMFILE', 'ENFILE']);
/**
 * Matches the system's message for a lack of file descriptors. Anchored at the end, since a path
 * before it may contain the same words.
 */
const NONE_LEFT_TEXT = /: too many open files(?: in system)?\.?\s*$/i;

/** Whether an error, or a cause of it, means that no file descriptors are left. */
export function lacksDescriptors(error: unknown): boolean {
  if (error === undefined) return false;
  const { code, message, cause } = Object(error);
  if (EXHAUSTED_CODES.has(code)) return true;
  // Databases report only the system's text, not its code.
  return NONE_LEFT_TEXT.test(String(message)) || lacksDescriptors(cause);
}
