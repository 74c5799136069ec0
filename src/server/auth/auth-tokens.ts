/**
 * Tokens for clients that send a password once, and a token with each call after it:
 * `hp1.LOGIN.ENDS.SEALED`.
 *
 * A pass is good at all nodes until the password changes, and nothing is stored for it. It holds
 * the key that the password gave, sealed with a secret of the cluster. Backups have that secret but
 * no such key, so nobody can make a pass from a backup. Whoever finds a pass can neither prolong it
 * nor take the key out.
 */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';

const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const KEY_BYTES = 32;
const PATTERN = /^hp1\.(\d{1,16})\.(\d{1,16})\.([\w-]{80})$/;

export interface Pass {
  /** The id of the login whose password was right. */
  readonly login: number;
  /** A date in ms. */
  readonly endsAt: number;
  /** `LoginKeys.client` */
  readonly key: Uint8Array;
}

export function isPass(text: string): boolean {
  return PATTERN.test(text);
}

/** The date in a pass, which only `openPass` verifies; undefined for other texts. */
export function endOfPass(text: string): number | undefined {
  const endsAt = PATTERN.exec(text)?.[2];
  return endsAt === undefined ? undefined : Number(endsAt);
}

/** The login that a pass claims to be of. */
export function loginInPass(text: string): number {
  return Number(PATTERN.exec(text)?.[1]);
}

/**
 * @param secret that of the cluster; see `RightsRecords`. Before access was closed for the first
 *   time there is none, and the server key of the login takes its place.
 */
export function sealPass(secret: Uint8Array, { login, endsAt, key }: Pass): string {
  const about = `hp1.${login}.${endsAt}`;
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, sealOf(secret), nonce).setAAD(Buffer.from(about));
  const sealed = Buffer.concat([nonce, cipher.update(key), cipher.final(), cipher.getAuthTag()]);
  return `${about}.${sealed.toString('base64url')}`;
}

/** Undefined for a text that no node of the cluster has made. */
export function openPass(secret: Uint8Array, text: string): Pass | undefined {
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
