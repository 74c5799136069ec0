/**
 * Cookies of the live page: `hc1.LOGIN.TOKEN.MASKED`.
 *
 * A cookie refers to a stored token, so that logging out revokes it at all nodes. The token's
 * secret is masked with a key derived from the user's password. The browser never learns that
 * secret, so a password change also revokes the cookie.
 */
import { createHmac } from 'node:crypto';
import type { Rights } from '../../registry/index.ts';
import { loginTokenText, readLoginToken } from '../../wire/index.ts';

const PATTERN = /^hc1\.(\d{1,16})\.(\d{1,16})\.([\w-]{43})$/;

export interface PageCookie {
  /** The id of the password login with which the user logged in. */
  readonly login: number;
  readonly token: number;
  readonly masked: Uint8Array;
}

/** Builds the cookie for a token. Returns undefined if the password login was removed. */
export function cookieOf(rights: Rights, login: number, token: string): string | undefined {
  const { id, secret } = readLoginToken(token);
  const masked = toggleMask(rights, login, Number(id), secret);
  return masked && `hc1.${login}.${id}.${masked.toString('base64url')}`;
}

/**
 * Parses a cookie. Returns undefined for any other text, such as the plain tokens that release 0.3
 * put into cookies.
 */
export function readCookie(text: string): PageCookie | undefined {
  const [, login, token, masked] = PATTERN.exec(text) ?? [];
  if (masked === undefined) return undefined;
  return { login: Number(login), token: Number(token), masked: Buffer.from(masked, 'base64url') };
}

/**
 * Recovers the token from a cookie; the caller must still verify it. Returns undefined if the
 * password login was removed.
 */
export function tokenIn(rights: Rights, { login, token, masked }: PageCookie): string | undefined {
  const secret = toggleMask(rights, login, token, masked);
  return secret && loginTokenText(token, secret);
}

function toggleMask(
  { records }: Rights,
  login: number,
  token: number,
  secret: Uint8Array,
): Buffer | undefined {
  const method = records.logins.get(login)?.method;
  if (method?.type !== 'password') return undefined;
  const mask = createHmac('sha256', method.server).update(`cookie ${token}`).digest();
  return Buffer.from(secret.map((byte, i) => byte ^ mask[i]!));
}
