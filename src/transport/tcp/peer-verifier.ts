/**
 * Decides whether a connection may act as a node. A trusted certificate is not enough, since
 * clients have one, too.
 */
import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import type { NodeId } from '../../raft/index.ts';
import { dateNow } from '../../system/index.ts';
import {
  haveSameNames,
  hostOf,
  isIssuedBy,
  namesHost,
  namesId,
  readToken,
  TOKEN_TTL_MS,
  type NodeCertificate,
  type ReadToken,
  type Rejection,
} from '../../wire/index.ts';
import type { PeerIdentity } from '../contract.ts';
import type { MembersOnRecord } from '../credentials.ts';
import type { PeerCertificates } from './options.ts';

/** The tolerated clock skew: a join token may be dated this far in the future. */
const MAX_SKEW_MS = 300_000;
const TO_ADMIT = 'a certificate with that name, or a valid token from `holdfast member token`';
const TO_CHOOSE = '--peer-certificates chooses another rule';
const TO_JOIN = 'see `holdfast member add` and `holdfast member token`';

/** A connection to a peer. */
interface PeerConnection {
  once(event: 'close', listener: () => void): unknown;
  destroy(): unknown;
}

/** The certificates of a node and of its connections. */
export interface CertificateSource<Connection> {
  /** Which certificates are accepted from peers; undefined when none are required. */
  readonly rule: PeerCertificates | undefined;
  readonly joinToken: string | undefined;
  /** This node's current certificate. */
  readonly own: () => NodeCertificate | undefined;
  readonly authorities: () => readonly X509Certificate[];
  /** The certificate of the other side; undefined unless it presents a trusted one. */
  readonly peerCertificate: (connection: Connection) => NodeCertificate | undefined;
}

export interface PeerVerifierOptions<Connection> extends CertificateSource<Connection> {
  readonly identity: () => PeerIdentity;
  readonly members: () => MembersOnRecord;
  /**
   * Called when an unknown node is rejected. Asks the other members, which may know it as a new
   * member.
   */
  readonly askMembers: () => void;
  /**
   * Called when a member is admitted only by its expired join token. That member will be rejected
   * once the token's issuer, `madeBy`, has left the cluster.
   */
  readonly reliesOnToken: (id: NodeId, madeBy: string) => void;
}

export class PeerVerifier<Connection extends PeerConnection = Socket> {
  readonly #options: PeerVerifierOptions<Connection>;
  readonly #rule: PeerCertificates | undefined;
  /** This node's certificate, and the one that it had before a renewal. */
  #own: readonly NodeCertificate[];
  #authorities: readonly X509Certificate[];
  /**
   * The member addresses that each peer has announced. They let this node admit members that joined
   * while it was down.
   */
  readonly #announced = new Map<NodeId, ReadonlyMap<NodeId, string>>();

  /**
   * The peers that were accepted provisionally, before this node knew the membership.
   * `acceptsMessages` checks them again.
   */
  readonly #acceptedEarly = new Map<Connection, PeerIdentity>();

  constructor(options: PeerVerifierOptions<Connection>) {
    const own = options.own();
    this.#options = options;
    this.#rule = options.rule;
    this.#own = own === undefined ? [] : [own];
    this.#authorities = options.authorities();
  }

  /**
   * Reloads this node's certificate and CAs after a renewal. The previous certificate is kept, so
   * that peers that still have its names are accepted until they are renewed too.
   */
  renewed(): void {
    const own = this.#options.own();
    // Record the new certificate only if its names differ: often only the CA or the dates are new.
    if (own !== undefined && !this.#isOwn(own)) this.#own = [own, ...this.#own.slice(0, 1)];
    this.#authorities = this.#options.authorities();
  }

  /** Returns `identity` with this node's known members and its join token added, for a hello. */
  introduce(identity: PeerIdentity): PeerIdentity {
    if (this.#rule === undefined) return identity;
    const members = Object.entries(this.#options.members()).filter(([, one]) => !one.isAssumed);
    return {
      ...identity,
      members: members.map(([id, { address }]) => `${id}=${address}`).join(','),
      joinToken: this.#options.joinToken ?? '',
    };
  }

  /** Records the members that an accepted peer announces. */
  recordMembers({ id, members = '' }: PeerIdentity): void {
    if (this.#rule === undefined) return;
    const announced = members.split(',').map((one): [NodeId, string] => {
      const at = one.indexOf('=');
      return [one.slice(0, at) as NodeId, one.slice(at + 1)];
    });
    this.#announced.set(id, new Map(announced));
    const own = this.#options.members();
    for (const other of this.#announced.keys()) {
      if (own[other] === undefined && other !== id) this.#announced.delete(other);
    }
  }

  /**
   * Returns why the other side of this connection may not act as this peer; undefined if it may.
   * Both nodes log the reason, so it names them by their ids.
   */
  check(peer: PeerIdentity, connection: Connection): Rejection | undefined {
    if (hostOf(peer.address) === undefined) {
      const reason = 'the address of a node must be host:port';
      return { code: 'configuration-mismatch', reason };
    }
    if (this.#rule === undefined) return undefined;
    // Require a certificate here, since the listener may admit clients without one.
    const certificate = this.#options.peerCertificate(connection);
    if (certificate === undefined)
      return rejection(`'${peer.id}' sent no certificate: start it with tls.cert and tls.key`);
    if (this.#rule === 'any') return undefined;
    if (this.#hasOwnNames(certificate)) return undefined;
    const address =
      this.#addressOf(peer.id) ?? (this.#mayTrustAddress(peer) ? peer.address : undefined);
    const record = this.#options.members()[peer.id];
    const listed = record?.listed;
    const isNamed =
      this.#names(certificate, peer.id, address ?? peer.address) ||
      (listed !== undefined && this.#names(certificate, peer.id, listed));
    if (isNamed && address !== undefined) {
      const isSure = this.#addressOf(peer.id) !== undefined && record?.isAssumed !== true;
      if (!isSure) this.#acceptEarly(peer, connection);
      return undefined;
    }
    const token = this.#faultOfToken(peer);
    if (token === undefined) {
      if (this.#isJoining) this.#acceptEarly(peer, connection);
      return undefined;
    }
    if (!isNamed) {
      const wanted =
        this.#rule === 'id' ? `'${peer.id}'` : `the host of ${address ?? peer.address}`;
      const fault = `the certificate does not name ${wanted}, and ${token}`;
      return rejection(`${fault}: give '${peer.id}' ${TO_ADMIT}. ${TO_CHOOSE}`);
    }
    const own = `'${this.#options.identity().id}'`;
    if (this.#isJoining) {
      return rejection(
        `the join token of ${own} is not for the cluster of '${peer.id}': correct the peers ` +
          `of ${own}, or give it a token from \`holdfast member token\` of that cluster`,
      );
    }
    this.#options.askMembers();
    return rejection(`${own} does not know '${peer.id}' as a member, and ${token}: ${TO_JOIN}`);
  }

  #acceptEarly(peer: PeerIdentity, connection: Connection): void {
    this.#acceptedEarly.set(connection, peer);
    connection.once('close', () => this.#acceptedEarly.delete(connection));
  }

  /**
   * Whether messages of this peer are accepted. Peers that connected before this node knew its
   * cluster are checked again once it does.
   */
  acceptsMessages(peer: PeerIdentity): boolean {
    if (this.#acceptedEarly.size === 0 || !this.#knowsMembers) return true;
    const early = [...this.#acceptedEarly];
    this.#acceptedEarly.clear();
    const rejected = early.filter(([connection, one]) => this.check(one, connection));
    for (const [connection] of rejected) connection.destroy();
    return !rejected.some(([, { id }]) => id === peer.id);
  }

  /**
   * Whether this node, while it knows no members, may trust the address that a peer claims. Without
   * a join token it relies on the peer's certificate alone. With a token, the peer must also be one
   * of the members that the token lists.
   */
  #mayTrustAddress({ id, clusterId }: PeerIdentity): boolean {
    if (!this.#isJoining) return false;
    const token = readToken(this.#options.joinToken ?? '');
    return token === undefined || (token.clusterId === clusterId && token.members.includes(id));
  }

  get #knowsMembers(): boolean {
    const members = Object.values(this.#options.members());
    return members.length > 0 && !members.some(({ isAssumed }) => isAssumed);
  }

  /** Whether this node knows no members yet. It may already know its cluster id. */
  get #isJoining(): boolean {
    return Object.keys(this.#options.members()).length === 0;
  }

  /**
   * Returns a member's address from this node's own records, or else as another member announced
   * it; undefined for an unknown node.
   */
  #addressOf(id: NodeId): string | undefined {
    const members = this.#options.members();
    const known = members[id]?.address;
    if (known !== undefined) return known;
    for (const [by, announced] of this.#announced) {
      if (members[by] !== undefined && announced.has(id)) return announced.get(id);
    }
    return undefined;
  }

  #names(certificate: NodeCertificate, id: string, address: string): boolean {
    if (this.#rule === 'id') return namesId(certificate, id);
    const host = hostOf(address);
    return host !== undefined && namesHost(certificate, host);
  }

  /**
   * Whether a certificate has the same names as this node's own. Clusters may use one certificate
   * for all nodes, or several with the same names. Always false on a node that was given a join
   * token, since clients may have certificates like its own.
   */
  #hasOwnNames(certificate: NodeCertificate): boolean {
    return this.#options.joinToken === undefined && this.#isOwn(certificate);
  }

  #isOwn(certificate: NodeCertificate): boolean {
    return this.#own.some((own) => haveSameNames(certificate, own));
  }

  /** Why the peer's join token does not admit it; undefined when it does. */
  #faultOfToken({ id, storeId, joinToken = '' }: PeerIdentity): string | undefined {
    if (joinToken === '') return `'${id}' has no join token`;
    const its = `the join token of '${id}'`;
    const token = readToken(joinToken);
    if (token === undefined) return `${its} is damaged`;
    if (token.id !== id) return `${its} is for '${token.id}'`;
    const { id: own, clusterId } = this.#options.identity();
    if (clusterId !== '' && clusterId !== token.clusterId) {
      return `${its} is for another cluster`;
    }
    if (!this.#isSignedByMember(token)) return `${its} was not signed with a member's certificate`;
    // A token has to be unexpired only for the node's first connection. After the node has joined,
    // the token stays valid together with the store id that is on record.
    const recorded = this.#options.members()[id]?.storeId ?? '';
    const ageMs = dateNow() - token.madeAt;
    if (ageMs < TOKEN_TTL_MS && ageMs > -MAX_SKEW_MS) return undefined;
    if (recorded !== '' && recorded === storeId) {
      this.#options.reliesOnToken(id, token.by);
      return undefined;
    }
    return `${its} has expired (it is valid for an hour, by the clock of '${own}')`;
  }

  /**
   * Whether the token's signer is a member. A valid signature is not enough, since a client could
   * sign a token with the key of its own certificate.
   */
  #isSignedByMember({ by, certificates, madeAt }: ReadToken): boolean {
    const [signer] = certificates;
    if (signer === undefined || !isIssuedBy(certificates, this.#authorities, madeAt)) return false;
    if (this.#hasOwnNames(signer)) return true;
    const address = this.#addressOf(by as NodeId);
    if (address === undefined) return this.#isJoining && namesId(signer, by);
    return this.#names(signer, by, address);
  }
}

function rejection(reason: string): Rejection {
  return { code: 'wrong-certificate', reason };
}
