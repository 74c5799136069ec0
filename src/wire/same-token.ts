/** Compares a token that the other side has sent with the expected one. */
import { timingSafeEqual } from 'node:crypto';

/** The time that it takes reveals at most the token's length. */
export function isSameToken(sent: string | Uint8Array, expected: string | Uint8Array): boolean {
  const one = Buffer.from(sent);
  const other = Buffer.from(expected);
  return one.length === other.length && timingSafeEqual(one, other);
}
