/** Reads the names in a certificate. Whether the certificate is trusted is checked by TLS. */
import { X509Certificate } from 'node:crypto';
import { isIP, type Socket } from 'node:net';
import { certificateFault, isTls } from './certificate-fault.ts';

/** The members of `X509Certificate` that are used to check its names. */
export type NodeCertificate = Pick<
  X509Certificate,
  'subject' | 'subjectAltName' | 'checkHost' | 'checkIP'
>;

/** Whether the id is the common name (`CN`), or one of the DNS names of the certificate. */
export function namesId(certificate: NodeCertificate, id: string): boolean {
  const options = { subject: 'always', wildcards: false, partialWildcards: false } as const;
  // `checkHost` ignores case, but ids must match exactly.
  return certificate.checkHost(id, options) === id;
}

/** Whether a client that dials this host would accept the certificate. */
export function namesHost(certificate: NodeCertificate, host: string): boolean {
  const found = isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host);
  return found !== undefined;
}

/**
 * Matches one `type:name` entry of `subjectAltName`. Node.js writes a name with commas or quotes as
 * a JSON string, so that one name cannot be mistaken for several.
 */
const ALTERNATIVE = /([^:,"]+):("(?:[^"\\]|\\.)*"|[^,"]*)(?:, |$)/gy;

function commonNames(certificate: X509Certificate): readonly string[] {
  return [certificate.toLegacyObject().subject?.CN ?? []].flat();
}

/** The common names (`CN`) of a certificate, and its DNS names and URIs, in this order. */
export function certificateNames(certificate: X509Certificate): readonly string[] {
  const names = new Set(commonNames(certificate));
  for (const [, type, name = ''] of (certificate.subjectAltName ?? '').matchAll(ALTERNATIVE)) {
    if (type !== 'DNS' && type !== 'URI') continue;
    names.add(name.startsWith('"') ? String(JSON.parse(name)) : name);
  }
  names.delete('');
  return [...names];
}

/** The names in the other side's certificate; none unless it presents a trusted one. */
export function namesShownBy(socket: Socket): readonly string[] {
  const certificate = trustedCertificate(socket);
  return certificate === undefined ? [] : certificateNames(certificate);
}

/** Like `namesShownBy`, but returns only the common names (`CN`). */
export function commonNamesShownBy(socket: Socket): readonly string[] {
  const certificate = trustedCertificate(socket);
  return certificate === undefined ? [] : commonNames(certificate);
}

/** Whether the other side presents a trusted certificate with the same names as `pem`. */
export function showsSameNames(socket: Socket, pem: string): boolean {
  const shown = trustedCertificate(socket);
  return shown !== undefined && haveSameNames(shown, new X509Certificate(pem));
}

export function haveSameNames(a: NodeCertificate, b: NodeCertificate): boolean {
  return a.subject === b.subject && a.subjectAltName === b.subjectAltName;
}

function trustedCertificate(socket: Socket): X509Certificate | undefined {
  if (!isTls(socket) || certificateFault(socket) !== undefined) return undefined;
  return socket.getPeerX509Certificate();
}
