/** Converts values to text for a text field and back, without changing any byte. */
import type { Text } from './data.ts';

/**
 * How a value is edited. With `crlf`, the field shows each CRLF as `\n`, and saving restores it.
 */
export type Form = 'text' | 'crlf' | 'hex';

export interface Editable {
  readonly text: string;
  readonly form: Form;
}

export function editable(value: Text): Editable {
  if (typeof value !== 'string') return { text: hexLines(value.hex), form: 'hex' };
  if (!value.includes('\r')) return { text: value, form: 'text' };
  const text = value.replaceAll('\r\n', '\n');
  if (!text.includes('\r') && text.replaceAll('\n', '\r\n') === value)
    return { text, form: 'crlf' };
  const bytes = [...new TextEncoder().encode(value)];
  return {
    text: hexLines(bytes.map((byte) => byte.toString(16).padStart(2, '0')).join('')),
    form: 'hex',
  };
}

/** Converts the edited text back to a value. Returns undefined for invalid hexadecimal. */
export function valueOf({ text, form }: Editable): Text | undefined {
  if (form === 'text') return text;
  if (form === 'crlf') return text.replaceAll('\n', '\r\n');
  const hex = text.replace(/\s/g, '').toLowerCase();
  return /^(?:[\da-f]{2})*$/.test(hex) ? { hex } : undefined;
}

/** Formats hexadecimal as pairs of digits, 16 bytes per line. */
function hexLines(hex: string): string {
  return hex.replace(/../g, (pair, at: number) => pair + (at % 32 === 30 ? '\n' : ' ')).trim();
}
