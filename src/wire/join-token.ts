/**
 * A join token lets a node join. A member signs it with the private key of its certificate, so
 * every other member can check it, and no client can make one.
 */
import { sign, verify, X509Certificate, type KeyObject } from 'node:crypto';
import { dateNow } from '../system/index.ts';
import { certificatesIn } from './pem.ts';

export const TOKEN_TTL_MS = 3_600_000;

export interface TokenClaims {
  /** The node that may join. */
  readonly id: string;
  readonly clusterId: string;
  /** The ids of the members, which the new node can trust before it knows the cluster. */
  readonly members: readonly string[];
  /** The member that issued the token. */
  readonly by: string;
  /** When the token was issued, by the issuing member's clock, in ms since 1970. */
  readonly madeAt: number;
}

export interface ReadToken extends TokenClaims {
  /** The member's certificate chain: first its own, then those up to its CA. */
  readonly certificates: readonly X509Certificate[];
}

const VERSION = 'hfjoin1';
const MAX_CERTIFICATES = 8;

/**
 * Creates a signed join token. `cert` is the issuing member's PEM certificate, `key` its private
 * key.
 */
export function makeToken(claims: TokenClaims, cert: string, key: KeyObject): string {
  const certificates = certificatesIn(cert).map(({ raw }) => raw.toString('base64'));
  const payload = Buffer.from(JSON.stringify({ ...claims, certificates })).toString('base64url');
  const signature = sign(digestOf(key), signed(payload), key).toString('base64url');
  return `${VERSION}.${payload}.${signature}`;
}

/** Parses a token. Returns undefined unless it was signed with the key of its first certificate. */
export function readToken(token: string): ReadToken | undefined {
  const [version, payload = '', signature = '', ...more] = token.split('.');
  if (version !== VERSION || more.length > 0) return undefined;
  try {
    const claims: unknown = JSON.parse(Buffer.from(payload, 'base64url').toString());
    if (!isTokenClaims(claims) || claims.certificates.length > MAX_CERTIFICATES) return undefined;
    const certificates = claims.certificates.map((one) => {
      return new X509Certificate(Buffer.from(one, 'base64'));
    });
    const key = certificates[0]?.publicKey;
    if (key === undefined) return undefined;
    const isSigned = verify(
      digestOf(key),
      signed(payload),
      key,
      Buffer.from(signature, 'base64url'),
    );
    return isSigned ? { ...claims, certificates } : undefined;
  } catch {
    // The text comes from another node. If it cannot be parsed, it is not a token.
    return undefined;
  }
}

/**
 * Whether the certificates chain to one of the CAs, and none had expired when the token was issued.
 * A certificate may become valid after that time, since the issuing member's clock may be behind.
 */
export function isIssuedBy(
  certificates: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
  madeAt: number,
): boolean {
  const valid = (one: X509Certificate): boolean =>
    Date.parse(one.validFrom) <= dateNow() && madeAt <= Date.parse(one.validTo);
  const issued = (one: X509Certificate, by: X509Certificate): boolean =>
    by.ca && valid(by) && one.checkIssued(by) && one.verify(by.publicKey);
  for (const [i, one] of certificates.entries()) {
    if (!valid(one)) return false;
    if (authorities.some((authority) => issued(one, authority))) return true;
    const next = certificates[i + 1];
    if (next === undefined || !issued(one, next)) return false;
  }
  return false;
}

/**
 * Returns the bytes to sign. The `VERSION` prefix keeps a signature that the same key made for
 * another purpose from passing as a token.
 */
function signed(payload: string): Buffer {
  return Buffer.from(`${VERSION}.${payload}`);
}

/**
 * Returns the hash algorithm for signing; null for Ed25519 and Ed448, which have a built-in one.
 */
function digestOf({ asymmetricKeyType }: KeyObject): string | null {
  return asymmetricKeyType === 'ed25519' || asymmetricKeyType === 'ed448' ? null : 'sha256';
}

function isTokenClaims(
  value: unknown,
): value is TokenClaims & { readonly certificates: readonly string[] } {
  if (typeof value !== 'object' || value === null) return false;
  const { id, clusterId, by, madeAt, members, certificates } = value as Record<string, unknown>;
  if (typeof madeAt !== 'number' || !Array.isArray(members)) return false;
  if (!Array.isArray(certificates)) return false;
  const texts: readonly unknown[] = [id, clusterId, by, ...members, ...certificates];
  return texts.every((one) => typeof one === 'string');
}
