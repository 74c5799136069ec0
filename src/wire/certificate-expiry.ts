/** Finds out when a node's certificate stops being accepted: its CA may expire before it. */
import type { X509Certificate } from 'node:crypto';
import { oneLine } from '../base/index.ts';
import { certificatesIn } from './pem.ts';

export interface CertificateExpiry {
  /** The time of expiry, in ms since 1970. */
  readonly at: number;
  /** The subject of the CA that expires; undefined when the certificate itself does. */
  readonly authority: string | undefined;
}

const DAY_MS = 86_400_000;
/**
 * Warnings start this long before the expiry. The alert in `deploy/prometheus` uses the same time.
 */
const WARN_MS = 14 * DAY_MS;
/** The most CAs that are followed up a certificate chain. */
const MAX_CHAIN = 10;

/**
 * Returns the first expiry in the chain that peers verify: the certificate itself, and every CA
 * above it. `cert` may contain the chain, and `ca` the CAs that this node trusts. Undefined if
 * there is no certificate.
 */
export function firstExpiry(cert: string, ca: string = ''): CertificateExpiry | undefined {
  const [own, ...sent] = certificatesIn(cert);
  if (own === undefined) return undefined;
  const trusted = certificatesIn(ca);
  const authorities = authoritiesOf(own, [...sent, ...trusted]);
  const leadsToTrusted = authorities.some((one) => trusted.includes(one));
  // No trusted CA signed this node's certificate, but peers and clients still need certificates
  // from one. None of them can connect once the last trusted CA has expired, so count that expiry
  // too.
  if (!leadsToTrusted && trusted.length > 0) authorities.push(lastToExpire(trusted));
  const ends = authorities.map((one) => ({ at: endOf(one), authority: nameOf(one) }));
  return [{ at: endOf(own), authority: undefined }, ...ends].reduce((first, one) => {
    return one.at < first.at ? one : first;
  });
}

/** Returns the last issuer that the chain in `cert` names, unless the chain leads to `ca`. */
export function missingIssuer(cert: string, ca: string): string | undefined {
  const [own, ...sent] = certificatesIn(cert);
  const trusted = certificatesIn(ca);
  const chain = [own!, ...authoritiesOf(own!, [...trusted, ...sent])];
  const isTrusted = chain.some((one) => trusted.some(({ raw }) => raw.equals(one.raw)));
  return isTrusted ? undefined : nameOf({ subject: chain.at(-1)!.issuer });
}

/**
 * Returns an expiry warning, phrased to follow "this node's"; undefined while the expiry is more
 * than `WARN_MS` away.
 */
export function expiryWarning(end: CertificateExpiry | undefined, now: number): string | undefined {
  if (end === undefined || end.at - now > WARN_MS) return undefined;
  const { at, authority } = end;
  const days = Math.floor((at - now) / DAY_MS);
  const when = new Date(at).toISOString();
  const what = authority === undefined ? 'certificate' : `authority (${authority})`;
  const remedy = authority === undefined ? 'renew it' : 'replace it on all nodes and clients';
  return at <= now
    ? `${what} expired at ${when}: new connections fail, so ${remedy}`
    : `${what} expires in ${days} ${days === 1 ? 'day' : 'days'}, at ${when}: ${remedy} before ` +
        'then';
}

/**
 * Returns the chain of CAs above a certificate. Of several possible issuers, it picks the one that
 * expires last.
 */
function authoritiesOf(own: X509Certificate, known: readonly X509Certificate[]): X509Certificate[] {
  const found: X509Certificate[] = [];
  let one = own;
  while (found.length < MAX_CHAIN && !one.checkIssued(one)) {
    const signer = one;
    const issuers = known.filter((by) => signer.checkIssued(by) && signer.verify(by.publicKey));
    if (issuers.length === 0) break;
    one = lastToExpire(issuers);
    found.push(one);
  }
  return found;
}

function lastToExpire(certificates: readonly X509Certificate[]): X509Certificate {
  return certificates.reduce((last, one) => (endOf(one) > endOf(last) ? one : last));
}

function endOf({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}

function nameOf({ subject = '' }: { readonly subject?: string }): string {
  return oneLine(subject.replaceAll('\n', ', '));
}
