/** Gives keys and certificates to TLS, in the same way for every port and every connection. */
import type { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext } from 'node:tls';
import { HoldfastError, messageOf } from '../base/index.ts';
import { dateNow } from '../system/index.ts';
import { certificatesIn, encodePem, readTls, type PemTexts, type TlsInput } from './pem.ts';

/** PEM texts that may be replaced while a server uses them. */
export interface RenewableTexts {
  readonly key: string;
  readonly cert: string;
  readonly ca?: string;
  /** Calls `listener` after each renewal; returns a function that unsubscribes. */
  onRenewal?(listener: () => void): () => void;
}

/** The extended key usages for each role in TLS, with their object identifiers in DER. */
const USAGES = {
  server: { id: '1.3.6.1.5.5.7.3.1', der: '06082b06010505070301' },
  client: { id: '1.3.6.1.5.5.7.3.2', der: '06082b06010505070302' },
} as const;

export type TlsRole = keyof typeof USAGES;
export const TLS_ROLES: readonly TlsRole[] = ['server', 'client'];

const known = new WeakMap<TlsInput, TlsInput & { options: PemTexts; until: number }>();
const contexts = new WeakMap<PemTexts, SecureContext>();

/**
 * Returns the options for a secure context. The result is the same object until `tls` is renewed,
 * or one of its intermediate CAs becomes valid or expires.
 * @throws HoldfastError `invalid-argument` as `readTls` does
 */
export function secureOptions(tls: TlsInput): PemTexts {
  const { key, cert, ca } = tls;
  const now = dateNow();
  const last = known.get(tls);
  const isSame = last !== undefined && last.key === key && last.cert === cert && last.ca === ca;
  if (isSame && now < last.until) return last.options;
  const texts = readTls(tls);
  const all = intermediateAnchors(certificatesIn(texts.ca ?? ''));
  // OpenSSL does not check the dates of an intermediate CA that is an anchor.
  const anchors = all.filter((one) => datesOf(one)[0] <= now && now < datesOf(one)[1]);
  const marked = anchors.reduce((text, one) => text?.replace(String(one), asAnchor(one)), texts.ca);
  const options = { ...texts, ...(marked && { ca: marked }) };
  const until = Math.min(...all.flatMap(datesOf).filter((date) => date > now));
  known.set(tls, { key, cert, ca, options, until });
  return options;
}

function datesOf({ validFrom, validTo }: X509Certificate): [from: number, to: number] {
  return [Date.parse(validFrom), Date.parse(validTo)];
}

/** Returns the CAs that are trusted, while valid, although their issuer is not among `all`. */
export function intermediateAnchors(all: X509Certificate[]): X509Certificate[] {
  return all.filter((one) => one.ca && !all.some((by) => one.checkIssued(by)));
}

/** @throws HoldfastError `invalid-argument`, also for a key that OpenSSL considers too weak */
export function loadTls(tls: TlsInput): SecureContext {
  const options = secureOptions(tls);
  try {
    return contexts.getOrInsertComputed(options, createSecureContext);
  } catch (cause) {
    const message = `tls.cert and tls.key cannot be used: ${messageOf(cause)}`;
    throw new HoldfastError('invalid-argument', message, { cause });
  }
}

/** Whether the extended key usage permits a role. A certificate without one permits both. */
export function permitsRole({ keyUsage }: X509Certificate, role: TlsRole): boolean {
  return (keyUsage as string[] | undefined)?.includes(USAGES[role].id) ?? true;
}

/**
 * Encodes an intermediate CA as `openssl x509 -addtrust` does. OpenSSL otherwise trusts only chains
 * that end at a root, and the servers of Node.js ignore `allowPartialTrustChain`.
 */
function asAnchor(authority: X509Certificate): string {
  const roles = TLS_ROLES.filter((role) => permitsRole(authority, role));
  if (roles.length === 0) return String(authority);
  const usages = Buffer.from(roles.map((role) => USAGES[role].der).join(''), 'hex');
  const sequences = Buffer.of(0x30, usages.length + 2, 0x30, usages.length);
  return encodePem('TRUSTED CERTIFICATE', Buffer.concat([authority.raw, sequences, usages]));
}
