/** Reads the credentials of requests: passwords, tokens and cookies. */
import { isUtf8 } from 'node:buffer';
import { TLSSocket } from 'node:tls';
import type { HttpRequest } from '../../../connections/index.ts';
import { HoldfastError } from '../../../base/index.ts';
import { readLoginToken } from '../../../wire/index.ts';
import type { HttpLogins, Secret } from '../http-node.ts';
import { HttpError } from '../reply.ts';

/**
 * A request's credential. For a password that is not valid UTF-8, `lossy` is a second candidate
 * with U+FFFD for the invalid bytes, which is how release 0.3.0 stored it.
 */
type SentSecret = Secret & { readonly lossy?: Secret };

/**
 * Returns a cookie name that is specific to the cluster. Browsers send cookies to all ports of a
 * host, so two clusters there would otherwise overwrite each other's cookie.
 */
export function cookieName(clusterId: string): string {
  return `holdfast-${clusterId.replace(/[^\w-]/g, '').slice(0, 8)}`;
}

/** The value of `Set-Cookie` that stores a token in the browser, or with '' clears it. */
export function cookieFor(
  name: string,
  token: string,
  seconds: number,
  { socket }: HttpRequest,
): string {
  const secure = socket instanceof TLSSocket ? '; Secure' : '';
  return `${name}=${token}; Path=/; Max-Age=${seconds}; HttpOnly; SameSite=Strict${secure}`;
}

/**
 * The credential in the `Authorization` header, or else the cookie's token; undefined with neither.
 *
 * @throws HttpError for a header that is neither Basic nor Bearer, or damaged
 */
export function secretIn({ headers }: HttpRequest, token: string): SentSecret | undefined {
  if (headers.authorization !== undefined) return secretOf(headers.authorization);
  return token === '' ? undefined : tokenSecret(token);
}

/** The value of a cookie; '' if there is none, or if an `Authorization` header overrides it. */
export function cookieIn({ headers }: HttpRequest, name: string): string {
  if (headers.authorization !== undefined) return '';
  const kept = (headers.cookie ?? '').split(';').map((one) => one.trim());
  return kept.find((one) => one.startsWith(`${name}=`))?.slice(name.length + 1) ?? '';
}

function secretOf(authorization: string): SentSecret {
  const [scheme = '', value = ''] = authorization.trim().split(/ +/);
  if (scheme.toLowerCase() === 'bearer') return tokenSecret(value);
  const bytes = Buffer.from(value, 'base64');
  if (scheme.toLowerCase() !== 'basic' || bytes.indexOf(':') < 1) {
    throw new HttpError(
      401,
      'the Authorization header must be Basic with user and password, or Bearer with a token',
    );
  }
  const secret = passwordSecret(bytes.toString());
  // Basic authentication specifies no encoding. Some clients, like Python's requests, send Latin-1.
  return isUtf8(bytes) ? secret : { ...passwordSecret(bytes.toString('latin1')), lossy: secret };
}

function passwordSecret(text: string): Secret {
  const colon = text.indexOf(':');
  return { method: 'password', name: text.slice(0, colon), password: text.slice(colon + 1) };
}

/** Resolves to the login of a request's secret. Rejects as `HttpLogins.bySecret` does. */
export async function loginBy(
  secret: SentSecret,
  logins: HttpLogins,
  host: string,
): Promise<number> {
  try {
    return await logins.bySecret(secret, host);
  } catch (error) {
    const isWrong = error instanceof HoldfastError && error.code === 'not-logged-in';
    if (!isWrong || secret.lossy === undefined) throw error;
    return await logins.bySecret(secret.lossy, host);
  }
}

/** @throws HoldfastError `invalid-argument` */
function tokenSecret(text: string): Secret {
  const { id, secret } = readLoginToken(text);
  return { method: 'token', name: id, secret, text };
}
