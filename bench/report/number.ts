/** Formats the numbers in tables. */

export const NOTHING = '-';

export function number(value: number | undefined, digits: number): string {
  if (value === undefined || Number.isNaN(value)) return NOTHING;
  const options = { minimumFractionDigits: digits, maximumFractionDigits: digits };
  return value.toLocaleString('en', options);
}
