/** Reads the option `secret`. No error here quotes a secret, or text that might be one. */
import { hkdfSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { invalid } from '../base/index.ts';
import { markedEncoding } from '../system/byte-order-mark.ts';
import {
  certificatesOf,
  identifierOf,
  SECRET_HOST,
  type SecretTls,
} from './secret-certificates.ts';

/** Anybody who reaches a port gets a certificate, against which guesses can be tried offline. */
const MIN_CHARS = 32;
export const MAKE_SECRET = 'make one with `openssl rand -hex 32`';
export const SAME_SECRET =
  'give all nodes and clients the same one (HOLDFAST_SECRET, or the option secret)';
/** Ends the error of a plaintext connection that was closed at once, as a port with TLS does. */
export const MAY_NEED_SECRET = ' (this node has no secret or TLS: does the other one?)';

/**
 * Returns the TLS options that `secret` stands for; undefined without a secret.
 * @throws HoldfastError `invalid-argument`
 */
export function secretTls(options: { secret?: unknown; tls?: unknown }): SecretTls | undefined {
  const { secret, tls } = options;
  if (secret === undefined) return undefined;
  if (tls !== undefined) {
    throw invalid('secret and tls exclude each other, since a secret sets up TLS: remove one');
  }
  return certificatesOf(secretsIn(secret));
}

/** Stands for no secret among their identifiers. */
export const NO_SECRET: string = '0'.repeat(16);

/** Returns the public identifiers of the secrets in the option. Having none has one too. */
export function secretIdentifiers(secret: unknown): string[] {
  return secret === undefined ? [NO_SECRET] : secretsIn(secret).map(identifierOf);
}

/**
 * Returns the bearer token for `/metrics` of each secret in the option. Scrapers store it, so it is
 * a format that releases share: see docs/internals/decisions/certificates.md.
 */
export function metricsTokensOf(secret: unknown): string[] {
  return secretsIn(secret).map((one) =>
    Buffer.from(hkdfSync('sha256', one, 'holdfast secret v1', 'metrics', 32)).toString('hex'),
  );
}

function secretsIn(secret: unknown): string[] {
  const texts: unknown[] = [secret].flat();
  if (!texts.every((text) => typeof text === 'string')) {
    throw invalid('secret must be a string, or a list of strings');
  }
  // `trim` also removes byte order marks.
  const parts = texts.flatMap((text) => text.split(',')).map((part) => part.trim());
  const secrets = parts.filter((part) => part !== '');
  if (secrets.length === 0 || secrets.some(({ length }) => length < MIN_CHARS)) {
    const which = secrets.length > 1 ? 'commas separate secrets, and each' : 'a secret';
    throw invalid(`${which} must have at least ${MIN_CHARS} characters: ${MAKE_SECRET}`);
  }
  if (secrets.some((one) => /[^ -~]/.test(one))) {
    const remedy = `save its file as UTF-8, or ${MAKE_SECRET}`;
    throw invalid(`a secret must be one line of ASCII, and commas separate two: ${remedy}`);
  }
  return [...new Set(secrets)];
}

/** Whether TLS options come from `secretTls`. It also holds for a copy, as on another thread. */
export function isOfSecret(tls: object | undefined): boolean {
  return tls !== undefined && 'serverName' in tls && tls.serverName === SECRET_HOST;
}

/**
 * Reads HOLDFAST_SECRET, or the file in HOLDFAST_SECRET_FILE. An empty variable counts as unset.
 * @throws HoldfastError `invalid-argument` if both are set, or as `secretInFile` does
 */
export function secretFromVariables(env: Record<string, string | undefined>): string | undefined {
  const { HOLDFAST_SECRET: text, HOLDFAST_SECRET_FILE: file } = env;
  if (text && file) throw invalid('HOLDFAST_SECRET and HOLDFAST_SECRET_FILE are set: unset one');
  return file ? secretInFile(file, 'HOLDFAST_SECRET_FILE') : text || undefined;
}

/**
 * @param place names the file in errors, since `path` may be a secret that was given by mistake
 * @throws HoldfastError `invalid-argument` if the file is unreadable or empty
 */
export function secretInFile(path: string, place: string): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw invalid(`${place}: cannot read that file (${code}): check its path and permissions`);
  }
  // Invalid bytes become U+FFFD, which `secretsIn` rejects.
  const text = new TextDecoder(markedEncoding(bytes)).decode(bytes).trim();
  if (text === '') throw invalid(`${place}: that file has no secret: ${MAKE_SECRET}`);
  return text;
}
