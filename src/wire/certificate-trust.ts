/**
 * Stops trusting a certificate that TLS has accepted, once it expires or its CA is removed. TLS
 * checks a certificate only in a full handshake, but connections and session tickets can outlast it
 * and its CA.
 */
import { randomBytes } from 'node:crypto';
import type { DetailedPeerCertificate, Server, TLSSocket } from 'node:tls';
import { clearTimeout, dateNow, setTimeout } from '../system/index.ts';
import { certificatesIn } from './pem.ts';
import type { RenewableTexts } from './secure-context.ts';

type Authorities = Pick<RenewableTexts, 'ca' | 'onRenewal'>;

/** What a full handshake has shown about the other side's certificate. */
interface Trust {
  /** The earliest expiry in the certificate's chain, in ms since 1970. */
  readonly endsAt: number;
  /** The fingerprints of the trusted CAs in its chain. */
  readonly anchors: readonly string[];
}

const MAX_CHAIN = 10;
/**
 * The longest wait between two expiry checks, since timers do not follow changes of the wall clock.
 */
const MAX_WAIT_MS = 10_000;
/**
 * The most client certificates that a server remembers. At this limit it forgets them all and
 * invalidates its session tickets, which forces full handshakes.
 */
const MAX_RESUMABLE = 10_000;
const TICKET_KEY_BYTES = 48;

const endDates = new WeakMap<TLSSocket, number>();
const parsedAuthorities = new WeakMap<Authorities, { ca: string; fingerprints: Set<string> }>();

/** Whether the other side's certificate, or a CA above it, has expired by now. */
export function hasExpired(socket: TLSSocket): boolean {
  return (endDates.get(socket) ?? Infinity) <= dateNow();
}

/**
 * Reads the certificate chain after a full handshake. Call it before `getPeerX509Certificate`,
 * which discards the chain.
 */
export function trustOf(socket: TLSSocket, tls: Authorities): Trust {
  const trusted = fingerprintsOf(tls);
  const anchors: string[] = [];
  let endsAt = Infinity;
  let one: Partial<DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true);
  for (let depth = 0; one?.valid_to !== undefined && depth < MAX_CHAIN; depth++) {
    // Add a second, since a certificate is valid through its last second. Ignore a CA that has
    // already expired: the other side sent it, but TLS accepted the chain through another CA.
    const end = Date.parse(one.valid_to) + 1_000;
    if (depth === 0 || end > dateNow()) endsAt = Math.min(endsAt, end);
    if (trusted.has(one.fingerprint256!)) anchors.push(one.fingerprint256!);
    one = one.issuerCertificate === one ? undefined : one.issuerCertificate;
  }
  return { endsAt, anchors };
}

function fingerprintsOf(tls: Authorities): ReadonlySet<string> {
  const { ca = '' } = tls;
  const known = parsedAuthorities.get(tls);
  if (known?.ca === ca) return known.fingerprints;
  const fingerprints = new Set(certificatesIn(ca).map((one) => one.fingerprint256));
  parsedAuthorities.set(tls, { ca, fingerprints });
  return fingerprints;
}

/**
 * Calls `end` with the reason when the other side's certificate expires, or when a renewal removes
 * its CA from the trusted ones. If the certificate has already expired, `end` is not called: check
 * `hasExpired`.
 */
export function whenTrustEnds(
  socket: TLSSocket,
  { endsAt, anchors }: Trust,
  tls: Authorities,
  end: (reason: string) => void,
): void {
  endDates.set(socket, endsAt);
  if (hasExpired(socket)) return;
  let timer: NodeJS.Timeout | undefined;
  const wait = (): void => {
    const leftMs = endsAt - dateNow();
    if (leftMs <= 0) end('its certificate, or a CA in its chain, has expired');
    else timer = setTimeout(wait, Math.min(leftMs, MAX_WAIT_MS)).unref();
  };
  const before = fingerprintsOf(tls);
  const forget = tls.onRenewal?.(() => {
    const trusted = fingerprintsOf(tls);
    const stays = (anchor: string): boolean => trusted.has(anchor);
    // A chain with a reissued copy of its CA shows no anchor, so any removal may concern it.
    if (anchors.length > 0 ? anchors.some(stays) : [...before].every(stays)) return;
    end('the CA of its certificate was removed from tls.ca here, so it needs a new certificate');
  });
  socket.once('close', () => {
    clearTimeout(timer);
    forget?.();
  });
  wait();
}

/**
 * Remembers the certificate chains of a server's clients, since a resumed TLS session carries none.
 */
export class ClientChains {
  readonly #server: Server;
  readonly #tls: Authorities;
  /** Keyed by the fingerprint of the client's leaf certificate. */
  readonly #known = new Map<string, Trust>();

  constructor(server: Server, tls: Authorities) {
    this.#server = server;
    this.#tls = tls;
  }

  /**
   * Returns the expiry and CAs of a client's chain; undefined unless TLS accepted a certificate.
   */
  trustOf(socket: TLSSocket): Trust | undefined {
    if (!socket.authorized) return undefined;
    const trust = trustOf(socket, this.#tls);
    const fingerprint = socket.getPeerX509Certificate()?.fingerprint256;
    if (fingerprint === undefined) return undefined;
    const known = socket.isSessionReused() ? this.#known.get(fingerprint) : undefined;
    if (known !== undefined) return known;
    if (this.#known.size >= MAX_RESUMABLE) {
      this.#server.setTicketKeys(randomBytes(TICKET_KEY_BYTES));
      this.#known.clear();
    }
    this.#known.set(fingerprint, trust);
    return trust;
  }
}
