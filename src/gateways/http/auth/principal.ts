/** Authenticates HTTP requests, and logs browsers in and out. */
import type { HttpRequest } from '../../../connections/index.ts';
import { HoldfastError, invalid } from '../../../base/index.ts';
import type { Registry } from '../../../client/index.ts';
import { namesShownBy, readLoginToken } from '../../../wire/index.ts';
import type { HttpLogins, HttpNode, LoginAccess, PageUser } from '../http-node.ts';
import { HttpError, json, type Reply } from '../reply.ts';
import { spareError, unauthenticatedError, type Trust } from '../rights.ts';
import { isLocalCookie, LOCAL_SECONDS, LocalLogins } from './local-logins.ts';
import { PageTokens } from './page-tokens.ts';
import { cookieFor, cookieIn, cookieName, loginBy, secretIn } from './secrets.ts';

/** The identity behind a request, and what that identity may see. */
export interface Principal extends PageUser, LoginAccess {
  /** A cache key: principals with the same key may share responses. */
  readonly key: string;
  /** Whether the request is authenticated, or access is open. */
  readonly isKnown: boolean;
  /** True if a cookie authenticated the request, so that the user can log out. */
  readonly hasCookie: boolean;
}

export const GUEST = 0;
/** The error codes for a cookie that has ended or is damaged. */
const ENDED: ReadonlySet<string> = new Set(['not-logged-in', 'invalid-argument']);
const COOKIE_SECONDS = 12 * 3600;
/** How long `POST /login` waits for the cluster to store a token. */
const CLUSTER_TIMEOUT_MS = 2_000;
const ALL = [{ start: '', end: undefined }];
const NO_USERS: LoginAccess = { user: undefined, seesSessions: true, reads: ALL, seesLocks: ALL };

export class Principals {
  readonly #node: HttpNode;
  readonly #tokens = new PageTokens();
  readonly #local = new LocalLogins();

  constructor(node: HttpNode) {
    this.#node = node;
  }

  get #cookie(): string {
    return cookieName(this.#node.status().clusterId);
  }

  /**
   * Authenticates a request.
   * @throws HttpError, HoldfastError `not-logged-in`, `overloaded`
   */
  async of(request: HttpRequest, trust: Trust): Promise<Principal> {
    const { logins, spare } = this.#node;
    if (spare?.mayBeClosed === true) throw spareError();
    const { socket, headers } = request;
    if (logins === undefined) {
      if (trust === 'stranger') throw unauthenticatedError();
      const guest = { login: GUEST, key: '', isKnown: true, hasCookie: false };
      return { ...originOf(request), ...NO_USERS, ...guest };
    }
    await logins.whenReady();
    const proven = await this.#proven(request, trust, logins);
    if (proven === undefined && trust === 'stranger') throw rejectionFor(logins);
    const { login, token } = proven ?? { login: logins.byCertificate(socket) };
    const access = logins.accessOf(login);
    if (access === undefined) throw rejectionFor(logins);
    const hasCookie = proven !== undefined && headers.authorization === undefined;
    const key = `${login} ${logins.changedAt} ${hasCookie}`;
    const isKnown = login !== GUEST || logins.isOpen;
    return { login, ...originOf(request), ...access, key, isKnown, hasCookie, token };
  }

  /**
   * Verifies the request's header or cookie, and returns its login. Returns undefined without a
   * credential, or for an invalid one if the request is allowed without a login.
   */
  async #proven(
    request: HttpRequest,
    trust: Trust,
    logins: HttpLogins,
  ): Promise<Pick<PageUser, 'login' | 'token'> | undefined> {
    const isNeeded = !logins.isOpen || trust === 'stranger';
    try {
      const cookie = cookieIn(request, this.#cookie);
      if (isLocalCookie(cookie)) return { login: this.#localLogin(cookie, logins) };
      const secret = secretIn(request, await logins.tokenInCookie(cookie, hostOf(request)));
      if (secret === undefined) return undefined;
      // Ignore a password that is not required: it may be meant for a proxy in front of the node.
      if (!isNeeded && secret.method === 'password') return undefined;
      const login = await loginBy(secret, logins, hostOf(request));
      return secret.method === 'token' ? { login, token: secret.text } : { login };
    } catch (error) {
      if (!isNeeded) return undefined;
      const isDamaged = error instanceof HoldfastError && error.code === 'invalid-argument';
      if (isDamaged) logins.rejected('token', hostOf(request));
      if (request.headers.authorization !== undefined) throw error;
      if (!(error instanceof HoldfastError) || !ENDED.has(error.code)) throw error;
      // Clear the cookie, so that an open page does not keep sending it.
      const headers = { 'set-cookie': cookieFor(this.#cookie, '', 0, request) };
      throw new HttpError(401, 'your credential expired or was revoked: log in again', headers);
    }
  }

  /**
   * Returns the login of a node-local cookie.
   * @throws HoldfastError `invalid-argument`, as for any other cookie that cannot be used
   */
  #localLogin(cookie: string, logins: HttpLogins): number {
    const login = this.#local.find(cookie);
    if (login !== undefined && logins.accessOf(login) !== undefined) return login;
    throw invalid('this cookie has expired, or was issued by another node: log in again');
  }

  /** Handles `POST /login`. `body` is an unvalidated `LoginBody`. */
  async enter(request: HttpRequest, body: unknown): Promise<Reply> {
    const { user: name, password } = Object(body) as Record<string, unknown>;
    if (typeof name !== 'string' || typeof password !== 'string') {
      throw new HttpError(400, 'the body must have the strings user and password');
    }
    const { logins, spare } = this.#node;
    if (spare !== undefined) throw spareError();
    if (logins === undefined) {
      const why = 'this node runs a custom state machine, and only the registry has user accounts';
      const remedy = "connect from localhost, or with a certificate from the cluster's CA";
      throw new HttpError(404, `cannot log in with a password: ${why}. Instead, ${remedy}`);
    }
    const host = hostOf(request);
    const login = await logins.bySecret({ method: 'password', name, password }, host);
    const token = await this.#tokens
      .find(
        `${login} ${host}`,
        () => this.#tokenFor(name, login, request),
        // A logout may have revoked the cached token.
        (made) => logins.accessOf(Number(readLoginToken(made).id)) !== undefined,
      )
      .catch((error: unknown) => {
        // Fall back to a node-local cookie: the cluster cannot store a token without a quorum, or
        // while its memory or disks are full.
        if (!(error instanceof HoldfastError) || ENDED.has(error.code)) throw error;
        return this.#local.add(login);
      });
    const cookie = isLocalCookie(token)
      ? cookieFor(this.#cookie, token, LOCAL_SECONDS, request)
      : cookieFor(this.#cookie, logins.cookieFor(login, token, host), COOKIE_SECONDS, request);
    return { ...json({ user: name }), headers: { 'set-cookie': cookie } };
  }

  async #tokenFor(name: string, login: number, request: HttpRequest): Promise<string> {
    const { access } = this.#registryOf(login, request);
    const options = { expires: COOKIE_SECONDS * 1000, timeout: CLUSTER_TIMEOUT_MS };
    const made = await access.createToken(name, options);
    return made.token;
  }

  /** Handles `POST /logout`: revokes the cookie's login at all nodes. */
  async leave(request: HttpRequest): Promise<Reply> {
    const cookie = cookieFor(this.#cookie, '', 0, request);
    const reply = { ...json({}), headers: { 'set-cookie': cookie } };
    const { logins } = this.#node;
    if (logins === undefined || request.headers.authorization !== undefined) return reply;
    const sent = cookieIn(request, this.#cookie);
    if (isLocalCookie(sent)) {
      this.#local.remove(sent);
      return reply;
    }
    try {
      const secret = secretIn(request, await logins.tokenInCookie(sent, hostOf(request)));
      if (secret === undefined) return reply;
      const login = await logins.bySecret(secret, hostOf(request));
      await this.#registryOf(login, request).access.removeLogin(login);
    } catch (error) {
      if (!(error instanceof HoldfastError) || !ENDED.has(error.code)) throw error;
    }
    return reply;
  }

  #registryOf(login: number, request: HttpRequest): Registry {
    return this.#node.registryOf!({ login, ...originOf(request) });
  }
}

function originOf(request: HttpRequest): Pick<PageUser, 'host' | 'certificateNames'> {
  return { host: hostOf(request), certificateNames: namesShownBy(request.socket) };
}

function hostOf({ socket }: HttpRequest): string {
  return socket.remoteAddress ?? 'unknown';
}

function rejectionFor({ isOpen }: HttpLogins): HttpError {
  return isOpen ? unauthenticatedError() : loginError();
}

export function loginError(): HttpError {
  return new HttpError(401, 'this cluster requires authentication: log in');
}
