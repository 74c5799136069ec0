/** Formats and parses login tokens: `hf1.ID.SECRET`, where ID identifies the login. */
import { HoldfastError } from '../base/index.ts';

/** The length of a token's random secret. */
export const TOKEN_SECRET_BYTES = 32;
const PATTERN = /^hf1\.(\d{1,16})\.([\w-]{43})$/;

export function loginTokenText(id: number, secret: Uint8Array): string {
  return `hf1.${id}.${Buffer.from(secret).toString('base64url')}`;
}

export function isLoginToken(text: string): boolean {
  return PATTERN.test(text.trim());
}

/** @throws HoldfastError `invalid-argument`, whose message does not contain the token */
export function readLoginToken(text: string): { readonly id: string; readonly secret: Uint8Array } {
  const [, id, encoded] = PATTERN.exec(text.trim()) ?? [];
  const secret = Buffer.from(encoded ?? '', 'base64url');
  if (id !== undefined && secret.length === TOKEN_SECRET_BYTES) return { id, secret };
  const message = 'the token is malformed: copy all of it (hf1.ID.SECRET), or create a new one';
  throw new HoldfastError('invalid-argument', message);
}
