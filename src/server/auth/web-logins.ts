/**
 * Authenticates requests to the HTTP and etcd gateways. They carry the password or token itself,
 * unlike native clients, which only prove that they know it.
 */
import { timingSafeEqual } from 'node:crypto';
import type { Socket } from 'node:net';
import { byteStringToBytes, HoldfastError } from '../../base/index.ts';
import { GUEST, NODE, type KeyRange, type Login, type LoginMethod } from '../../registry/index.ts';
import {
  isLoginToken,
  keysOf,
  keysOfPassword,
  newVerifier,
  readLoginToken,
  unknownUserHash,
  verifierOf,
  type LoginKeys,
} from '../../wire/index.ts';
import { loginNamesOf } from './certificate-logins.ts';
import { isExpiredToken, passwordOf, tokenOf } from './client-login.ts';
import { rejectionOf, type LoginAttempt, type LoginClient } from './failed-logins.ts';
import { PasswordCache } from './password-cache.ts';
import type { Logins } from './logins.ts';
import { cookieOf, readCookie, tokenIn } from './page-cookies.ts';
import {
  authTokenExpiry,
  isAuthToken,
  loginInAuthToken,
  openAuthToken,
  sealAuthToken,
} from './auth-tokens.ts';
import { SerialQueue } from './serial-queue.ts';

/**
 * The most password checks that may be queued. Each check occupies a thread of the pool that also
 * writes the log.
 */
const MAX_WAITING = 8;
/** The lifetime of an auth token; see `auth-tokens.ts`. */
const AUTH_TOKEN_TTL_MS = 24 * 3600_000;

interface Password {
  readonly name: string;
  readonly password: string;
}

/** A client's credential. `name` is the user's name, or the token's id. */
export type WebSecret =
  | ({ readonly method: 'password' } & Password)
  | { readonly method: 'token'; readonly name: string; readonly secret: Uint8Array };

/** The result of a successful authentication. */
interface Proven {
  readonly login: number;
  /** The auth token issued for a password; '' if the client logged in with a token. */
  readonly authToken: string;
}

/** A login's permissions, for callers that filter what they show. */
export interface WebAccess {
  /** The user's name; undefined for guests and nodes. */
  readonly user: string | undefined;
  readonly seesSessions: boolean;
  /**
   * The sorted key ranges that the login may read. `seesLocks` has the ranges of the lock names
   * that it may see.
   */
  readonly reads: readonly KeyRange[];
  readonly seesLocks: readonly KeyRange[];
}

export class WebLogins {
  readonly #logins: Logins;
  readonly #isMember: (socket: Socket) => boolean;
  readonly #queue = new SerialQueue(MAX_WAITING);
  readonly #passwords = new PasswordCache<Proven>();

  /** @param isMember whether a connection presents a member's certificate */
  constructor(logins: Logins, isMember: (socket: Socket) => boolean) {
    this.#logins = logins;
    this.#isMember = isMember;
  }

  /** Whether guests have all permissions, that is, authentication is disabled. */
  get isOpen(): boolean {
    return this.#logins.recovery.isOpen;
  }

  /** Resolves once the node can authorize requests; see `RightsRecovery`. */
  whenReady(): Promise<void> {
    return this.#recovered('canAuthorize');
  }

  #recovered(property: 'canAuthorize' | 'isComplete'): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#logins.recovery.when(property, (error) => (error ? reject(error) : resolve()));
    });
  }

  /** The revision of the last permission change. */
  get changedAt(): number {
    return this.#logins.registry.rights.at;
  }

  /**
   * Returns the login id for the connection's certificate: `NODE` for a member's certificate, and
   * `GUEST` if no login matches.
   */
  byCertificate(socket: Socket): number {
    return this.#isMember(socket) ? NODE : (this.#ofCertificate(socket)?.id ?? GUEST);
  }

  /** Whether the connection has no certificate that identifies a user. */
  isGuest(socket: Socket): boolean {
    return this.#ofCertificate(socket) === undefined;
  }

  #ofCertificate(socket: Socket): Login | undefined {
    return this.#logins.byCertificate(loginNamesOf(socket));
  }

  /** Audits a request whose credential is invalid or has ended, and returns the error to throw. */
  rejected(method: LoginAttempt['method'], host: string): HoldfastError {
    const error = new HoldfastError(
      'not-logged-in',
      method === 'password'
        ? 'this password was changed or removed during the login: ask an admin for the new one'
        : `this ${method} expired or was revoked: log in again`,
    );
    this.#logins.audit({ method, name: '' }, error, clientAt(host));
    return error;
  }

  /**
   * Returns the ms until an auth token expires; `Infinity` for a user's token, which ends with its
   * login.
   */
  msLeft(token: string): number {
    const end = authTokenExpiry(token);
    return end === undefined ? Infinity : end - this.#logins.date;
  }

  /**
   * Verifies a password or token, and resolves to its login id. Rejects with `not-logged-in`, or
   * with `overloaded` if too many password checks are queued.
   * @param host the IP address of the client
   */
  async bySecret(secret: WebSecret, host: string): Promise<number> {
    await this.#recovered('isComplete');
    const proven =
      secret.method === 'token' ? this.#prove(secret, host) : this.#enter(secret, host);
    return (await proven).login;
  }

  /**
   * Resolves to the login id for a user's token or an auth token. Rejects with `not-logged-in` if
   * the token has ended or is invalid.
   */
  async byToken(text: string, host: string): Promise<number> {
    if (!isAuthToken(text)) {
      if (!isLoginToken(text)) throw this.rejected('token', host);
      const { id, secret } = readLoginToken(text);
      return await this.bySecret({ method: 'token', name: id, secret }, host);
    }
    if (this.msLeft(text) <= 0) throw this.rejected('token', host);
    await this.#recovered('isComplete');
    const login = this.#openAuthToken(text);
    if (login !== undefined) return login;
    // This node may not have applied the new password yet.
    await this.#catchUp();
    const late = this.#openAuthToken(text);
    if (late !== undefined) return late;
    throw this.rejected('token', host);
  }

  /**
   * Verifies a password, and resolves to an auth token; see `auth-tokens.ts`. Rejects like
   * `bySecret`, except that while authentication is disabled, a wrong password resolves to
   * undefined. A correct password gets a token even then, so that the client's leases belong to the
   * user once authentication is enabled.
   */
  async issueToken(user: Password, host: string): Promise<string | undefined> {
    await this.#recovered('isComplete');
    if (this.isOpen) await this.#catchUp();
    const { rights } = this.#logins.registry;
    if (this.isOpen && passwordOf(rights, user.name) === undefined) return undefined;
    try {
      return (await this.#enter(user, host)).authToken;
    } catch (error) {
      const isWrong = error instanceof HoldfastError && error.code === 'not-logged-in';
      if (isWrong && this.isOpen) return undefined;
      throw error;
    }
  }

  /** The cookie for a token that was created by a password login; see `page-cookies.ts`. */
  cookieFor(login: number, token: string, host: string): string {
    const cookie = cookieOf(this.#logins.registry.rights, login, token);
    if (cookie === undefined) throw this.rejected('password', host);
    return cookie;
  }

  /**
   * Resolves to the token in a cookie, or to any other text unchanged. Rejects with `not-logged-in`
   * if the cookie's password is no longer valid.
   */
  async tokenInCookie(text: string, host: string): Promise<string> {
    const cookie = readCookie(text);
    if (cookie === undefined) return text;
    await this.#recovered('isComplete');
    // This node may not have applied the new password yet.
    if (cookie.token > this.#logins.registry.rights.records.lastId) await this.#catchUp();
    const token = tokenIn(this.#logins.registry.rights, cookie);
    if (token === undefined) throw this.rejected('token', host);
    return token;
  }

  /** Whether a login was removed, or has expired. */
  hasEnded(login: number): boolean {
    return this.#logins.userOf(login) === undefined;
  }

  /**
   * Resolves to the verifier that the cluster stores for a new password. Rejects with `overloaded`.
   */
  hashPassword(password: string): Promise<LoginMethod> {
    return this.#queue.take(async () => ({ type: 'password', ...(await newVerifier(password)) }));
  }

  async #enter({ name, password }: Password, host: string): Promise<Proven> {
    const secret = { method: 'password', name, password } as const;
    const { found, hosts } = await this.#passwords.find(
      secret,
      () => this.#prove(secret, host),
      ({ login }) => this.#logins.registry.rights.records.logins.has(login),
    );
    // A throttled address waits for a correct password too, or the response time would reveal a
    // right guess.
    if (!hosts.has(host)) await this.#pause(host);
    hosts.add(host);
    return await found;
  }

  async #prove(secret: WebSecret, host: string): Promise<Proven> {
    let error: HoldfastError | undefined;
    while (!isExpiredToken(this.#logins, secret)) {
      const known = this.#find(secret);
      const keys = await this.#keysOf(secret, known);
      if (known !== undefined && known.method.type !== 'certificate') {
        const isRight = timingSafeEqual(verifierOf(keys).stored, known.method.stored);
        const authToken =
          secret.method === 'token' || !isRight ? '' : this.#sealAuthToken(known, keys);
        if (isRight) return { login: known.id, authToken };
      }
      error = await new Promise((resolve) => this.#logins.catchUp(resolve));
      // Retry if catching up has brought a new user, password or token.
      if (error !== undefined || this.#find(secret)?.id === known?.id) break;
    }
    const rejection = error ?? rejectionOf(secret);
    this.#logins.rejected(secret, rejection, clientAt(host), `a client at ${host}`);
    await this.#pause(host);
    throw rejection;
  }

  async #catchUp(): Promise<void> {
    const error = await new Promise<HoldfastError | undefined>((resolve) =>
      this.#logins.catchUp(resolve),
    );
    if (error !== undefined) throw error;
  }

  /** Waits a second if this address is throttled after several wrong passwords. */
  #pause(host: string): Promise<void> {
    return new Promise((resolve) => this.#logins.respond(host, resolve));
  }

  #find({ method, name }: WebSecret): Login | undefined {
    const { rights } = this.#logins.registry;
    return method === 'token' ? tokenOf(this.#logins, name) : passwordOf(rights, name);
  }

  async #keysOf(secret: WebSecret, login: Login | undefined): Promise<LoginKeys> {
    if (secret.method === 'token') return keysOf(secret.secret);
    const { records } = this.#logins.registry.rights;
    const kept = login?.method;
    // Hash the password for an unknown user too, so that timing does not reveal which users exist.
    const hash = kept?.type === 'password' ? kept : unknownUserHash(records.secret, secret.name);
    return await this.#queue.take(() => keysOfPassword(secret.password, hash));
  }

  #sealAuthToken({ id }: Login, { client: key, server }: LoginKeys): string {
    const { secret } = this.#logins.registry.rights.records;
    return sealAuthToken(secret.length === 0 ? server : secret, {
      login: id,
      endsAt: this.#logins.date + AUTH_TOKEN_TTL_MS,
      key,
    });
  }

  /** Returns the login id in an auth token, or undefined if the token is invalid or has expired. */
  #openAuthToken(text: string): number | undefined {
    const { secret, logins } = this.#logins.registry.rights.records;
    const method = logins.get(loginInAuthToken(text))?.method;
    if (method?.type !== 'password') return undefined;
    const authToken =
      (secret.length === 0 ? undefined : openAuthToken(secret, text)) ??
      openAuthToken(method.server, text);
    if (authToken === undefined || authToken.endsAt <= this.#logins.date) return undefined;
    const { stored } = verifierOf({ client: authToken.key, server: method.server });
    return timingSafeEqual(stored, method.stored) ? authToken.login : undefined;
  }

  /** Returns a login's permissions, or undefined if the login was removed or has expired. */
  accessOf(login: number): WebAccess | undefined {
    const { rights } = this.#logins.registry;
    const id = this.#logins.userOf(login);
    if (id === undefined) return undefined;
    const name = rights.records.users.get(id)?.name;
    const user = name === undefined ? undefined : decoder.decode(byteStringToBytes(name));
    if (rights.isOpen || id === NODE) {
      return { user, seesSessions: true, reads: ALL, seesLocks: ALL };
    }
    const access = rights.accessOf(id);
    return {
      user,
      seesSessions: access.powers.has('sessions'),
      reads: access.rangesOf('keys', 'read'),
      seesLocks: access.rangesOf('keys', 'read', 'lock'),
    };
  }
}

function clientAt(host: string): LoginClient {
  return { address: host, certificateNames: [] };
}

const ALL: readonly KeyRange[] = [{ start: '', end: undefined }];
const decoder = new TextDecoder();
