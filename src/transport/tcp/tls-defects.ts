/** Finds the reasons for which peers and clients would reject a node's certificate. */
import type { X509Certificate } from 'node:crypto';
import { rootCertificates } from 'node:tls';
import { oneLine } from '../../base/index.ts';
import { dateNow } from '../../system/index.ts';
import {
  certificatesIn,
  FINISHES_HANDSHAKES,
  firstExpiry,
  handshakeErrors,
  intermediateAnchors,
  missingIssuer,
  permitsRole,
  TLS_ROLES,
  type PemTexts,
  type TlsRole,
} from '../../wire/index.ts';

/**
 * - `expired`, `early`: the certificate is not valid now.
 * - `authority`: a CA above it has expired.
 * - `issuer`: its chain does not lead to a trusted CA.
 * - `server`, `client`: its usages forbid this role.
 * - `rejected`: a peer with the same `ca` rejects it for another reason.
 * - `unfinished`: the handshake ends before the certificate is verified.
 */
export type DefectKind =
  | 'expired'
  | 'early'
  | 'authority'
  | 'issuer'
  | TlsRole
  | 'rejected'
  | 'unfinished';

const NEEDED_FOR = { server: 'accept connections', client: 'connect to its peers' } as const;

/** Returns a message if the certificate itself has expired. */
export function expiryOf(cert: string): string | undefined {
  const { validTo } = certificatesIn(cert)[0]!;
  return Date.parse(validTo) <= dateNow() ? `tls.cert expired on ${validTo}` : undefined;
}

/** Warns of an intermediate CA beside a foreign root. Up to 0.4.0, only the root was trusted. */
export function widenedTrust(ca: string): string | undefined {
  const all = certificatesIn(ca);
  const names = intermediateAnchors(all).map(({ subject }) => subject);
  if (names.length === 0 || !all.some((one) => one.checkIssued(one))) return undefined;
  const effect =
    'without its root. Certificates from this intermediate CA are trusted all the same: if you ' +
    'do not want that, remove it from tls.ca';
  return oneLine(`tls.ca has the intermediate CA (${names.join('; ')}) ${effect}`);
}

const isRoot = ({ subject, issuer }: X509Certificate): boolean => subject === issuer;
const linksIn = (cert: string): number => certificatesIn(cert).filter((one) => !isRoot(one)).length;

/**
 * Whether the chain `next` seems to lack an intermediate CA, where only clients know the root: it
 * is shorter than `present`, and ends at another issuer, which is no known root.
 */
export function losesLink(present: string, next: string): boolean {
  if (linksIn(next) >= linksIn(present)) return false;
  const roots = [...rootCertificates, ...certificatesIn(next).filter(isRoot)];
  const end = missingIssuer(next, roots.join('\n'));
  return end !== undefined && end !== missingIssuer(present, '');
}

/**
 * Returns a message for each kind of defect. A handshake decides whether there is any. It reports
 * only one error for each role, and no names, so the causes come from the certificates.
 * @throws HoldfastError `invalid-argument` if TLS cannot load the texts at all
 */
export function defectsOf(tls: PemTexts & { readonly cert: string }): Map<DefectKind, string> {
  const { cert, ca } = tls;
  const own = certificatesIn(cert)[0]!;
  const errors = handshakeErrors(tls);
  // Without a CA, a node requests no certificate from the side that connects.
  const roles = TLS_ROLES.filter((role) => role === 'server' || ca !== undefined);
  const defects = new Map<DefectKind, string>();
  const now = dateNow();
  const expired = expiryOf(cert);
  if (expired !== undefined) defects.set('expired', expired);
  if (Date.parse(own.validFrom) > now) {
    defects.set('early', `tls.cert is not valid before ${own.validFrom}, or this clock is wrong`);
  }
  if (errors === undefined || roles.some((role) => errors[role] !== undefined)) {
    const expiredAuthority = expiredAuthorityOf(cert, ca ?? '', now);
    if (expiredAuthority !== undefined) defects.set('authority', expiredAuthority);
    const issuer = missingIssuer(cert, ca ?? rootCertificates.join('\n'));
    if (issuer !== undefined) {
      const trusted = ca === undefined ? "the system's CAs" : 'tls.ca';
      const remedy = 'append any intermediate CA to the certificate, or trust the issuer';
      const text = `tls.cert chains to the issuer (${issuer}), which is not in ${trusted}`;
      defects.set('issuer', `${text}: ${remedy}`);
    }
  }
  const reissue = 'reissue it for both clientAuth and serverAuth';
  const isExplained = defects.size > 0;
  for (const role of roles) {
    const error = errors?.[role];
    if (!permitsRole(own, role)) {
      const why = `which a node needs to ${NEEDED_FOR[role]}`;
      defects.set(role, `tls.cert lacks the extended key usage ${role}Auth, ${why}: ${reissue}`);
    } else if (error !== undefined && !isExplained) {
      const kind = error.code === 'INVALID_PURPOSE' ? role : 'rejected';
      const text = `tls.cert fails a handshake as a ${role}: ${oneLine(error.message)}`;
      defects.set(
        kind,
        `${text}; ${kind === role ? reissue : 'check it with `openssl verify`, and replace it'}`,
      );
    }
  }
  if (errors === undefined && FINISHES_HANDSHAKES) {
    const { asymmetricKeyType: type, asymmetricKeyDetails: details } = own.publicKey;
    const cause = `TLS may not support its type of key (${details?.namedCurve ?? type})`;
    defects.set(
      'unfinished',
      `tls.cert does not finish a handshake: ${cause}; use an RSA or P-256 key`,
    );
  }
  return defects;
}

/** OpenSSL prefers a CA in `ca`, even if it has expired and `cert` has a reissued copy. */
function expiredAuthorityOf(cert: string, ca: string, now: number): string | undefined {
  const [own, ...sent] = certificatesIn(cert);
  const trusted = new Set(certificatesIn(ca).map(({ subject }) => subject));
  const used = [own, ...sent.filter(({ subject }) => !trusted.has(subject))];
  const { at, authority } = firstExpiry(used.join(''), ca)!;
  if (authority === undefined || at > now) return undefined;
  const when = new Date(at).toISOString();
  return `tls.cert depends on the CA (${authority}), which expired at ${when}: renew that CA`;
}
