/** The TLS options of a running node, whose certificate can be replaced. */
import { createPrivateKey, type X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { HoldfastError, messageOf, oneLine } from '../../base/index.ts';
import { dateNow } from '../../system/index.ts';
import {
  certificatesIn,
  expiryWarning,
  firstExpiry,
  type CertificateExpiry,
  haveSameNames,
  hostOf,
  isIssuedBy,
  namesHost,
  namesId,
} from '../../wire/index.ts';
import type { ClientCertificates, PeerCertificates, TlsOptions } from './options.ts';

/** PEM texts that replace those in use. */
export interface CertificateTexts {
  /** Private key of `cert`. */
  readonly key: string;
  readonly cert: string;
  /** The new trusted CAs; by default they stay unchanged. */
  readonly ca?: string;
}

/** The options as a user gives them. */
type GivenTls = Omit<TlsOptions, 'requestClientCertificate' | 'onRenewal'>;

/** The node that a certificate is for. */
interface Owner {
  readonly id: string;
  readonly address: string;
  /**
   * Whether the node belongs to a replica. With a CA, replicas admit only certificates with the
   * same names as their own, so a renewal must keep the names.
   */
  readonly isReplica?: boolean;
}

/**
 * TLS options whose certificate can be replaced. Each new connection, inbound or outbound, reads
 * the current one, and existing connections keep theirs. Pass this object by reference: a copy
 * would miss later renewals.
 */
export class RenewableTls implements TlsOptions {
  key: string;
  cert: string;
  ca?: string;
  readonly serverName?: string;
  readonly peerCertificates?: PeerCertificates;
  readonly joinToken?: string;
  readonly clientCertificates?: ClientCertificates;
  readonly #listeners = new Set<() => void>();
  #knownExpiry: CertificateExpiry | undefined;

  constructor(tls: GivenTls) {
    this.key = tls.key;
    this.cert = tls.cert;
    Object.assign(this, tls);
  }

  get requestClientCertificate(): boolean {
    return this.ca !== undefined;
  }

  /** When the certificate or a CA above it expires, in ms since 1970. */
  get expiresAt(): number | undefined {
    return this.#end?.at;
  }

  /** A warning if the certificate or its CA expires soon: see `expiryWarning`. */
  get warning(): string | undefined {
    return expiryWarning(this.#end, dateNow());
  }

  /**
   * The earliest expiry in the chain. Cached, since every status report reads it and parsing the
   * certificates takes about a millisecond.
   */
  get #end(): CertificateExpiry | undefined {
    return (this.#knownExpiry ??= firstExpiry(this.cert, this.ca));
  }

  onRenewal(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Replaces the key, the certificate and optionally the CA, and notifies the listeners.
   * @throws HoldfastError `invalid-argument` if peers would reject the new certificate; nothing
   * changes then
   */
  renew(next: CertificateTexts, owner: Owner): void {
    const fault = this.#faultOf(next, owner);
    if (fault !== undefined) {
      throw new HoldfastError('invalid-argument', `the new certificate cannot be used: ${fault}`);
    }
    this.key = next.key;
    this.cert = next.cert;
    if (next.ca !== undefined) this.ca = next.ca;
    this.#knownExpiry = undefined;
    for (const listener of this.#listeners) listener();
  }

  #faultOf({ key, cert, ca }: CertificateTexts, owner: Owner): string | undefined {
    if (ca !== undefined && this.ca === undefined) {
      return 'this node was started without an authority: start it anew to add one';
    }
    let chain: X509Certificate[];
    try {
      chain = certificatesIn(cert);
      const [first] = chain;
      if (first === undefined) return 'it is not a PEM text';
      if (!first.checkPrivateKey(createPrivateKey(key))) return 'the key belongs to another one';
      createSecureContext({ key, cert, ...(ca === undefined ? {} : { ca }) });
    } catch (error) {
      return messageOf(error);
    }
    const [next] = chain;
    const before = certificatesIn(this.cert);
    const [present] = before;
    if (next === undefined || present === undefined) return undefined;
    if (Date.parse(next.validTo) <= dateNow()) return `it has ended, on ${next.validTo}`;
    if (Date.parse(next.validFrom) > dateNow()) return `it begins later, on ${next.validFrom}`;
    // Require the CA's signature only if the current certificate has it, since peers may not verify
    // this node's certificate against that CA.
    const wasIssued = isIssuedBy(before, certificatesIn(this.ca ?? ''), 0);
    if (wasIssued && !isIssuedBy(chain, certificatesIn(ca ?? this.ca ?? ''), dateNow())) {
      return 'the authority has not signed it';
    }
    return this.#faultOfNames(present, next, owner);
  }

  #faultOfNames(present: X509Certificate, next: X509Certificate, owner: Owner): string | undefined {
    const { id, address, isReplica = false } = owner;
    if (isReplica && this.ca !== undefined && !haveSameNames(present, next)) {
      const rule = 'replicas admit only the same subject and alternative names, in the same order';
      return `it has ${namesOf(next)}, and the present one ${namesOf(present)}: ${rule}`;
    }
    const hosts = [hostOf(address), this.serverName].filter((host) => host !== undefined);
    const lacking =
      namesId(present, id) && !namesId(next, id)
        ? id
        : hosts.find((host) => namesHost(present, host) && !namesHost(next, host));
    return lacking && `it does not name ${lacking}, as the present one does`;
  }
}

function namesOf({ subject, subjectAltName }: X509Certificate): string {
  return `'${oneLine([subject, subjectAltName].join(' ').trim())}'`;
}

/** Wraps TLS options in a `RenewableTls`, unless they already are one. */
export function renewable(tls: GivenTls | RenewableTls): RenewableTls {
  return tls instanceof RenewableTls ? tls : new RenewableTls(tls);
}
