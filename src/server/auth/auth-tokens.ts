/**
 * Auth tokens for clients that send a password once, and then a token with each call:
 * `hp1.LOGIN.ENDS.SEALED`.
 *
 * An auth token is stateless, and valid at all nodes until the password changes. It contains the
 * key derived from the password, encrypted with a cluster secret. Backups contain that secret but
 * not the key, so a token cannot be forged from a backup. The holder of a token can neither extend
 * it nor extract the key.
 */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';

const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const KEY_BYTES = 32;
const PATTERN = /^hp1\.(\d{1,16})\.(\d{1,16})\.([\w-]{80})$/;

export interface AuthToken {
  /** The id of the login whose password was verified. */
  readonly login: number;
  /** The expiry date, in ms since 1970. */
  readonly endsAt: number;
  /** The client key derived from the password: `LoginKeys.client`. */
  readonly key: Uint8Array;
}

export function isAuthToken(text: string): boolean {
  return PATTERN.test(text);
}

/**
 * Returns the expiry date that an auth token claims, without verifying it (see `openAuthToken`).
 * Returns undefined if the text is not an auth token.
 */
export function authTokenExpiry(text: string): number | undefined {
  const endsAt = PATTERN.exec(text)?.[2];
  return endsAt === undefined ? undefined : Number(endsAt);
}

/** Returns the login id that an auth token claims, without verifying it. */
export function loginInAuthToken(text: string): number {
  return Number(PATTERN.exec(text)?.[1]);
}

/**
 * Encrypts the key, and returns the text of the auth token.
 * @param secret the cluster secret; see `RightsRecords`. It does not exist until authentication is
 * first enabled; until then, callers pass the login's server key.
 */
export function sealAuthToken(secret: Uint8Array, { login, endsAt, key }: AuthToken): string {
  const about = `hp1.${login}.${endsAt}`;
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, sealOf(secret), nonce).setAAD(Buffer.from(about));
  const sealed = Buffer.concat([nonce, cipher.update(key), cipher.final(), cipher.getAuthTag()]);
  return `${about}.${sealed.toString('base64url')}`;
}

/** Verifies and decrypts an auth token. Returns undefined unless it was sealed with `secret`. */
export function openAuthToken(secret: Uint8Array, text: string): AuthToken | undefined {
  const [, login, endsAt, encoded = ''] = PATTERN.exec(text) ?? [];
  const sealed = Buffer.from(encoded, 'base64url');
  if (sealed.length !== NONCE_BYTES + KEY_BYTES + TAG_BYTES) return undefined;
  const options = { authTagLength: TAG_BYTES };
  const nonce = sealed.subarray(0, NONCE_BYTES);
  const opening = createDecipheriv(CIPHER, sealOf(secret), nonce, options)
    .setAAD(Buffer.from(text.slice(0, text.lastIndexOf('.'))))
    .setAuthTag(sealed.subarray(-TAG_BYTES));
  const key = opening.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES));
  try {
    opening.final();
  } catch {
    return undefined;
  }
  return { login: Number(login), endsAt: Number(endsAt), key };
}

function sealOf(secret: Uint8Array): Uint8Array {
  return createHmac('sha256', secret).update('passes').digest();
}
