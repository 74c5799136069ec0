/**
 * Returns an error message for a number such as `1.000`, which many countries read as a thousand;
 * undefined for an unambiguous number.
 */
export function ambiguousNumberError(typed: string): string | undefined {
  const text = typed.trim();
  if (!/^[1-9]\d{0,2}\.\d{3}$/.test(text)) return undefined;
  const whole = text.replace('.', '');
  return `'${text}' may mean ${whole} or a fraction: write ${whole}, or ${text}0 for the fraction`;
}
