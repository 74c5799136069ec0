/** The TLS options of a running node, whose certificate can be replaced. */
import type { X509Certificate } from 'node:crypto';
import { HoldfastError, messageOf, oneLine } from '../../base/index.ts';
import { dateNow } from '../../system/index.ts';
import {
  certificatesIn,
  expiryWarning,
  firstExpiry,
  type CertificateExpiry,
  haveSameNames,
  hostOf,
  ignoredIn,
  isOfSecret,
  namesHost,
  namesId,
  readTls,
} from '../../wire/index.ts';
import type { ClientCertificates, PeerCertificates, TlsOptions } from './options.ts';
import { defectsOf, losesLink, widenedTrust, type DefectKind } from './tls-defects.ts';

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

interface Log {
  write(level: 'warn', line: string): void;
}

/** The node that a certificate is for. */
interface Owner {
  readonly id: string;
  readonly address: string;
  /**
   * Whether the node belongs to a replica. With a CA, replicas admit only certificates with the
   * same names as their own, so a renewal must keep the names.
   */
  readonly isReplica?: boolean;
  /** Whether the node is the only member of its cluster. */
  readonly isAlone?: boolean;
}

/**
 * The defects that fail a start, since they keep this kind of node from ever working. All others
 * are warnings: peers and clients may trust other CAs than this node, a clock may be set late, and
 * a running node can be given a new certificate.
 */
const FATAL_DEFECTS = {
  single: ['server'],
  member: ['server', 'client'],
  // Replicas share their certificate, so each has to accept its own.
  replica: ['server', 'client', 'issuer', 'authority', 'expired'],
} as const;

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
  readonly #log: Log | undefined;

  constructor(tls: GivenTls, log?: Log) {
    this.#log = log;
    this.key = tls.key;
    this.cert = tls.cert;
    Object.assign(this, tls, readTls(tls));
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
    if (isOfSecret(this)) return undefined;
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
    try {
      Object.assign(this, this.#proven(next, owner));
    } catch (cause) {
      const message = `the new certificate cannot be used: ${messageOf(cause)}`;
      throw new HoldfastError('invalid-argument', message, { cause });
    }
    this.#knownExpiry = undefined;
    for (const listener of this.#listeners) listener();
  }

  /** Returns the texts encoded anew. Throws unless they work wherever the present ones do. */
  #proven({ key, cert, ca }: CertificateTexts, owner: Owner): CertificateTexts {
    if (ca !== undefined && this.ca === undefined) {
      throw new Error('this node was started without tls.ca: restart it to add one');
    }
    const next = readTls({ key, cert, ca: ca ?? this.ca }) as CertificateTexts;
    const found = defectsOf(next);
    const present = found.size === 0 ? found : defectsOf(this);
    const isHarmless = (kind: DefectKind): boolean => {
      if (kind === 'expired' || kind === 'early') return false;
      if (kind === 'issuer' && losesLink(this.cert, next.cert)) return false;
      // A single node is never a client itself.
      return present.has(kind) || (kind === 'client' && owner.isAlone === true);
    };
    const defects = [...found].filter(([kind]) => !isHarmless(kind));
    const fault =
      defects[0]?.[1] ??
      this.#faultOfNames(certificatesIn(this.cert)[0]!, certificatesIn(next.cert)[0]!, owner);
    if (fault !== undefined) throw new Error(fault);
    const fresh = [...found].flatMap(([kind, line]) => (line === present.get(kind) ? [] : line));
    warn(this.#log, ca, fresh);
    return next;
  }

  #faultOfNames(present: X509Certificate, next: X509Certificate, owner: Owner): string | undefined {
    const { id, address, isReplica = false } = owner;
    if (isReplica && this.ca !== undefined && !haveSameNames(present, next)) {
      const rule =
        'replicas admit only the same subject and alternative names, in the same order, so a ' +
        'renewal cannot change them: reissue it with the present names';
      return `tls.cert has the names ${namesOf(next)} instead of ${namesOf(present)}; ${rule}`;
    }
    const hosts = [hostOf(address), this.serverName].filter((host) => host !== undefined);
    const lacking =
      namesId(present, id) && !namesId(next, id)
        ? id
        : hosts.find((host) => namesHost(present, host) && !namesHost(next, host));
    return (
      lacking &&
      `tls.cert does not name ${lacking}, but the present one does: reissue it with that name`
    );
  }
}

function namesOf({ subject, subjectAltName }: X509Certificate): string {
  return `'${oneLine([subject, subjectAltName].join(' ').trim())}'`;
}

/**
 * Reads and proves the TLS options of a node that starts, and logs the tolerated defects.
 * @throws HoldfastError `invalid-argument` that names the option and its defect
 */
export function provenTls(
  given: GivenTls,
  node: keyof typeof FATAL_DEFECTS,
  log?: Log,
): RenewableTls {
  const tls = new RenewableTls(given, log);
  const defects = defectsOf(tls);
  const fatal = FATAL_DEFECTS[node].flatMap((kind) => defects.get(kind) ?? []);
  if (fatal.length > 0) throw new HoldfastError('invalid-argument', fatal.join('; '));
  // Without a CA and without peers, only clients verify the certificate, with their own CAs.
  if (node === 'single' && tls.ca === undefined) defects.delete('issuer');
  warn(log, given.ca, defects.values());
  return tls;
}

function warn(log: Log | undefined, ca: string = '', defects: Iterable<string>): void {
  for (const line of [ignoredIn('ca', ca), widenedTrust(ca), ...defects]) {
    if (line !== undefined) log?.write('warn', line);
  }
}

/** Wraps TLS options in a `RenewableTls`, unless they already are one. */
export function renewable(tls: GivenTls | RenewableTls): RenewableTls {
  return tls instanceof RenewableTls ? tls : new RenewableTls(tls);
}
