/**
 * Certificates of simulated nodes. The verifier is that of the real transport; only the bytes of
 * the certificates and the signatures are left out.
 */
import type { NodeId } from '../../src/raft/index.ts';
import type {
  PeerCertificates,
  PeerIdentity,
  TransportHandlers,
} from '../../src/transport/index.ts';
import { PeerVerifier } from '../../src/transport/tcp/peer-verifier.ts';
import { hostOf, type NodeCertificate } from '../../src/wire/index.ts';
import type { SimulatedProcess } from './process-clock.ts';
import { RandomSource, randomFor } from './random.ts';

/** The name in the certificate that all nodes may share until each gets its own. */
const SHARED = 'nodes';
/**
 * Backoff, as in `TcpTransport`: before it reconnects to ask peers for their members, a node waits
 * this many retry intervals. The wait doubles each time, up to `MAX_DOUBLINGS` times.
 */
const REJECTIONS_BEFORE_ASKING = 5;
const MAX_DOUBLINGS = 10;

class SimulatedCertificate implements NodeCertificate {
  readonly subject: string;
  readonly subjectAltName: string;
  readonly #names: ReadonlySet<string>;

  constructor(id: string, hosts: readonly string[]) {
    this.subject = `CN=${id}`;
    this.subjectAltName = hosts.join(', ');
    this.#names = new Set([id, ...hosts]);
  }

  checkHost(name: string): string | undefined {
    return this.#names.has(name) ? name : undefined;
  }

  /** Never matches, since simulated hosts have names but no IP addresses. */
  checkIP(): undefined {
    return undefined;
  }
}

/** A cluster's requirements for its nodes' certificates, drawn from the seed. */
export interface CertificatePlan {
  readonly rule: PeerCertificates;
  readonly beginsShared: boolean;
}

export function certificatePlan(seed: number): CertificatePlan {
  const dice = new RandomSource(randomFor(seed, 'rule for certificates'));
  return { rule: dice.pick(['id', 'address']), beginsShared: dice.chance(0.5) };
}

/** The certificate of one node, which outlasts its processes. */
export class CertificateFile {
  readonly rule: PeerCertificates;
  readonly #id: NodeId;
  #hosts: readonly string[];
  #isShared: boolean;
  #present: SimulatedCertificate;

  constructor({ rule, beginsShared }: CertificatePlan, id: NodeId, address: string) {
    this.rule = rule;
    this.#id = id;
    this.#hosts = [hostOf(address)!];
    this.#isShared = beginsShared;
    this.#present = this.#made();
  }

  get present(): SimulatedCertificate {
    return this.#present;
  }

  /** The node gets a certificate of its own. */
  renew(): void {
    this.#isShared = false;
    this.#present = this.#made();
  }

  /** Adds the host of a new address. Peers may still know the node only by its earlier hosts. */
  addHostOf(address: string): void {
    this.#hosts = [...this.#hosts, hostOf(address)!];
    this.#present = this.#made();
  }

  #made(): SimulatedCertificate {
    return this.#isShared
      ? new SimulatedCertificate(SHARED, [])
      : new SimulatedCertificate(this.#id, this.#hosts);
  }
}

/** One end of a connection, with the certificate that the other end presents. */
export class ConnectionEnd {
  readonly shown: NodeCertificate;
  readonly destroy: () => void;
  readonly #closed: (() => void)[] = [];

  constructor(shown: NodeCertificate, destroy: () => void) {
    this.shown = shown;
    this.destroy = destroy;
  }

  once(_event: 'close', listener: () => void): void {
    this.#closed.push(listener);
  }

  close(): void {
    for (const listener of this.#closed.splice(0)) listener();
  }
}

/** Verifies the peers of one process, as `TcpTransport` does. */
export class CertificateCheck {
  readonly #file: CertificateFile;
  readonly #verifier: PeerVerifier<ConnectionEnd>;
  readonly #handlers: TransportHandlers;
  #timesAsked = 0;
  #isAsking = false;

  constructor(
    file: CertificateFile,
    handlers: TransportHandlers,
    asking: {
      readonly incarnation: SimulatedProcess;
      readonly retryMs: number;
      readonly reconnect: () => void;
    },
  ) {
    this.#file = file;
    this.#handlers = handlers;
    this.#verifier = new PeerVerifier<ConnectionEnd>({
      rule: file.rule,
      joinToken: undefined,
      own: () => file.present,
      authorities: () => [],
      peerCertificate: ({ shown }) => shown,
      identity: () => handlers.identity(),
      members: () => handlers.members?.() ?? {},
      reliesOnToken: () => undefined,
      askMembers: () => {
        if (this.#isAsking) return;
        this.#isAsking = true;
        const delayMs = REJECTIONS_BEFORE_ASKING * asking.retryMs * 2 ** this.#timesAsked;
        asking.incarnation.setTimer(delayMs, () => {
          this.#isAsking = false;
          this.#timesAsked = Math.min(this.#timesAsked + 1, MAX_DOUBLINGS);
          asking.reconnect();
        });
      },
    });
  }

  get certificate(): NodeCertificate {
    return this.#file.present;
  }

  renewed(): void {
    this.#verifier.renewed();
  }

  check(peer: PeerIdentity, connection: ConnectionEnd): string | undefined {
    return this.#verifier.check(peer, connection)?.reason;
  }

  /**
   * The node's handlers, wrapped so that the verifier sees peers and extends the node's identity.
   */
  get handlers(): TransportHandlers {
    const [inner, verifier] = [this.#handlers, this.#verifier];
    return {
      ...inner,
      identity: (listener) => verifier.introduce(inner.identity(listener)),
      peerSeen: (peer) => {
        verifier.recordMembers(peer);
        inner.peerSeen(peer);
      },
      message: (message, peer) => {
        if (verifier.acceptsMessages(peer)) inner.message(message, peer);
      },
    };
  }
}
