import { randomBytes } from 'node:crypto';
import { HoldfastError, invalid, levelFor, supports, utf8ToByteString } from '../../base/index.ts';
import type { CallResult } from '../../node/index.ts';
import { encodeLoginResponse, type LoginResponse, type LoginStep } from '../../protocol/index.ts';
import { GUEST, NODE, type Login, type Rights } from '../../registry/index.ts';
import {
  hostOf,
  isProof,
  proveNode,
  unknownUserHash,
  verifierOf,
  type ProofTerms,
} from '../../wire/index.ts';
import { rejectionOf } from './failed-logins.ts';
import type { Logins } from './logins.ts';

type Begin = Extract<LoginStep, { type: 'begin' }>;

/** The properties of a client that authentication depends on. */
export interface LoginPeer {
  /** The client's network address; undefined for a client in this process. */
  readonly address: string | undefined;
  readonly certificateNames: readonly string[];
  /** Returns the client's description for the log. */
  describe(): string;
}

/** The challenge that was sent to the client. */
interface Challenge {
  readonly begin: Begin;
  readonly terms: ProofTerms;
  /**
   * The login that the client claims; undefined if there is none with that name. The client gets a
   * challenge either way.
   */
  readonly login: Login | undefined;
}

const NONCE_BYTES = 16;
const NO_PROOF = new Uint8Array(0);

/** The identity of one client, from its certificate or from a proven password or token. */
export class ClientLogin {
  readonly #logins: Logins;
  readonly #client: LoginPeer;
  /** Whether the welcome named the cluster. Without its id, the client can make no valid proof. */
  readonly #knowsCluster: boolean;
  /** The id of the login that the client has proven, or that the constructor was given. */
  #proven: number | undefined;
  #challenge: Challenge | undefined = undefined;
  /** The version of the permissions from which `#id` and `#hasEnded` were last computed. */
  #authorizedBy: Rights | undefined = undefined;
  #id = GUEST;
  #hasEnded = false;

  /**
   * @param given the id of a login that needs no proof; undefined to use the client's certificate
   */
  constructor(logins: Logins, client: LoginPeer, given: number | undefined) {
    this.#logins = logins;
    this.#client = client;
    this.#knowsCluster = logins.hasCluster;
    this.#proven = given;
  }

  /**
   * The id of the client's login. A proven login stays here even after it is removed or expires.
   */
  get id(): number {
    this.#reauthorize();
    return this.#id;
  }

  /** The error if the client must log in again before any other request; otherwise undefined. */
  rejection(): HoldfastError | undefined {
    this.#reauthorize();
    if (!this.#hasEnded && !this.#logins.hasExpired(this.#id)) return undefined;
    const message = 'the credential expired or was revoked, or its user was removed: log in again';
    return new HoldfastError('not-logged-in', message);
  }

  /** Whether the client may have permissions that this freshly started node has not applied yet. */
  get isUncertain(): boolean {
    if (!supports(this.#logins.registry.level, 'authorization')) {
      return this.#logins.awaitsUsers && (this.id !== GUEST || this.#hasCertificate);
    }
    return this.#hasCertificate && this.#logins.isNew && this.id === GUEST;
  }

  get #hasCertificate(): boolean {
    return this.#client.certificateNames.length > 0;
  }

  /**
   * Whether the client already holds a login that looks valid here. If it logs in again, another
   * node has rejected that login, so this node's state may be stale.
   */
  get #mayHaveEnded(): boolean {
    return this.#proven !== undefined && this.#proven !== GUEST && this.rejection() === undefined;
  }

  #reauthorize(): void {
    const { rights } = this.#logins.registry;
    if (rights === this.#authorizedBy) return;
    this.#authorizedBy = rights;
    this.#id =
      this.#proven ?? this.#logins.byCertificate(this.#client.certificateNames)?.id ?? GUEST;
    this.#hasEnded = rights.userOf(this.#id) === undefined;
  }

  /** Handles one step of the login handshake, and responds with a `LoginResponse`. */
  take(step: LoginStep, done: (respond: CallResult) => void): void {
    const host = hostOf(this.#client.address ?? '') ?? '';
    const result = (given: LoginResponse | HoldfastError): void => {
      this.#logins.respond(host, () => {
        if (given instanceof HoldfastError) done({ type: 'error', error: given });
        else done({ type: 'ok', payload: encodeLoginResponse(given) });
      });
    };
    const { level } = this.#logins.registry;
    if (this.#logins.awaitsUsers) {
      this.#logins.catchUp((error) => {
        if (error === undefined) this.take(step, done);
        else result(error);
      });
    } else if (!supports(level, 'authorization')) {
      const needed = levelFor('authorization');
      const rule = `users need cluster level ${needed}, but the cluster is at level ${level}`;
      result(new HoldfastError('wrong-version', `${rule}: upgrade all members`));
    } else if (step.type === 'begin' && this.#mayHaveEnded) {
      this.#logins.catchUp(() => result(this.#begin(step)));
    } else if (step.type === 'begin') result(this.#begin(step));
    else if (step.type === 'actFor') result(this.#actFor(step.login));
    else this.#prove(step.proof, result);
  }

  /**
   * Switches this client to `login`. Only a node may do so, to drop its own permissions and act for
   * the user who called it.
   */
  #actFor(login: number): LoginResponse | HoldfastError {
    const isAllowed = this.id === NODE || this.id === login;
    if (!isAllowed || this.#logins.userOf(login) === undefined) {
      const rule =
        'the credential is no longer valid, or this connection uses another: log in again';
      return new HoldfastError('not-logged-in', rule);
    }
    this.#proven = login;
    this.#authorizedBy = undefined;
    return { type: 'accepted', proof: NO_PROOF };
  }

  #find({ method, name }: Begin): Login | undefined {
    const { rights } = this.#logins.registry;
    if (method === 'password') return passwordOf(rights, name);
    return name === String(NODE) ? this.#loginOfNodes() : tokenOf(this.#logins, name);
  }

  /**
   * Returns the login that nodes use among themselves. If nodes have certificates, the client must
   * also present one.
   */
  #loginOfNodes(): Login | undefined {
    const keys = this.#logins.nodeKeys;
    if (keys === undefined || (this.#logins.haveCertificates && !this.#hasCertificate)) {
      return undefined;
    }
    return { id: NODE, user: NODE, endsAt: 0, method: { type: 'token', ...verifierOf(keys) } };
  }

  #begin(begin: Begin): LoginResponse {
    const { rights } = this.#logins.registry;
    const login = this.#find(begin);
    const nonce = randomBytes(NONCE_BYTES);
    const { name, nonce: clientNonce } = begin;
    const terms = { clusterId: this.#logins.clusterId, name, clientNonce, nodeNonce: nonce };
    this.#challenge = { begin, terms, login };
    if (begin.method === 'token') return { type: 'challenge', nonce, hash: undefined };
    const hash =
      login?.method.type === 'password'
        ? login.method
        : unknownUserHash(rights.records.secret, name);
    return { type: 'challenge', nonce, hash };
  }

  #prove(proof: Uint8Array, result: (given: LoginResponse | HoldfastError) => void): void {
    const challenge = this.#challenge;
    // A challenge is valid for one proof only.
    this.#challenge = undefined;
    if (challenge === undefined) {
      result(
        invalid(
          'the client sent an authentication proof without requesting a challenge' +
            ': this is a bug in the client',
        ),
      );
      return;
    }
    const accepted = this.#accept(proof, challenge);
    if (accepted !== undefined) {
      result(accepted);
      return;
    }
    const { begin, login } = challenge;
    const reject = (error = rejectionOf(begin)): void => {
      this.#logins.rejected(begin, error, this.#client, this.#client.describe());
      result(error);
    };
    if (!this.#knowsCluster) {
      const text = 'this node has only just joined its cluster: connect again';
      return reject(new HoldfastError('connection-lost', text));
    }
    if (isExpiredToken(this.#logins, begin)) return reject();
    this.#logins.catchUp((error) => {
      if (error !== undefined) reject(error);
      // If catching up has applied a new user, password or token, send a new challenge for that
      // login.
      else if (this.#find(begin)?.id !== login?.id) result(this.#begin(begin));
      else reject();
    });
  }

  #accept(proof: Uint8Array, { login, terms }: Challenge): LoginResponse | undefined {
    if (login === undefined || login.method.type === 'certificate') return undefined;
    if (!isProof(proof, login.method, terms)) return undefined;
    if (this.#logins.userOf(login.id) === undefined) return undefined;
    this.#proven = login.id;
    this.#authorizedBy = undefined;
    return { type: 'accepted', proof: proveNode(login.method, terms) };
  }
}

/**
 * Returns the login of the user's newest password. Clients that logged in with the previous
 * password may still be connected, but new logins cannot use it.
 */
export function passwordOf(rights: Rights, name: string): Login | undefined {
  const logins = rights.loginsOf(utf8ToByteString(name));
  return logins.findLast(({ method }) => method.type === 'password');
}

export function tokenOf(logins: Logins, id: string): Login | undefined {
  const login = logins.registry.rights.records.logins.get(logins.effective(Number(id)));
  return login?.method.type === 'token' ? login : undefined;
}

/**
 * Whether the login attempt uses an expired token. No later log entry can make that token valid, so
 * it is rejected without a read barrier, even when there is no leader.
 */
export function isExpiredToken(
  logins: Logins,
  { method, name }: Pick<Begin, 'method' | 'name'>,
): boolean {
  return method === 'token' && logins.hasExpired(Number(name));
}
