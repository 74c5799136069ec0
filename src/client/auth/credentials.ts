import { messageOf } from '../../base/index.ts';
import type { SecretType } from '../../protocol/index.ts';
import { NODE } from '../../registry/schema/index.ts';
import {
  keysOf,
  keysOfPassword,
  readLoginToken,
  type LoginKeys,
  type PasswordHash,
} from '../../wire/index.ts';
import type { LoginOptions } from '../api/connect.ts';

type Password = NonNullable<LoginOptions['password']>;

/** The keys derived from a password, cached for one salt. */
interface CachedKeys {
  readonly hash: string;
  readonly keys: Promise<LoginKeys>;
}

export class PasswordCallbackError extends Error {}

/** A client's credentials. All its connections share them, so the password is hashed only once. */
export interface Credentials {
  readonly method: SecretType;
  /** The name of the user, or the id of the token. */
  readonly name: string;
  /**
   * Returns the keys with which to prove the login.
   * @param hash the salt and cost parameters that the node sent; undefined for a token
   */
  keysFor(hash: PasswordHash | undefined): Promise<LoginKeys>;
  accepted(): void;
  /**
   * Called when the node rejects the login. Returns whether to retry, which is useful if the
   * password function may now return a new password.
   */
  rejected(): boolean;
}

/**
 * Credentials with which a node impersonates a user: it queries another node with the permissions
 * of the user who owns the login with the id `login`.
 */
export interface ActsFor {
  readonly method: 'actFor';
  readonly login: number;
}

/**
 * Returns the credentials in the options; undefined if the client logs in with a certificate, or
 * not at all.
 * @throws HoldfastError `invalid-argument` for a malformed token
 */
export function credentialsOf(login: LoginOptions): Credentials | undefined {
  const { user, password, token } = login;
  if (token !== undefined) return new TokenCredentials(token);
  if (user === undefined || password === undefined) return undefined;
  return new PasswordCredentials(user, password);
}

/**
 * Returns the credentials with which a node logs in to other nodes, if its certificate does not
 * identify it. `keys` comes from `Logins.nodeKeys` in the server.
 */
export function nodeCredentials(keys: LoginKeys): Credentials {
  return {
    method: 'token',
    name: String(NODE),
    keysFor: () => Promise.resolve(keys),
    accepted: () => undefined,
    rejected: () => false,
  };
}

class PasswordCredentials implements Credentials {
  readonly method = 'password';
  readonly name: string;
  readonly #password: Password;
  #kept: CachedKeys | undefined = undefined;
  #wasAccepted = false;

  constructor(name: string, password: Password) {
    this.name = name;
    this.#password = password;
  }

  keysFor(hash: PasswordHash | undefined): Promise<LoginKeys> {
    if (hash === undefined)
      return Promise.reject(new Error('its authentication response lacks the password salt'));
    const shown = JSON.stringify([...hash.salt, hash.log2N, hash.blockSize, hash.parallelism]);
    if (this.#kept?.hash === shown) return this.#kept.keys;
    const keys = this.#hash(hash);
    const kept = { hash: shown, keys };
    this.#kept = kept;
    keys.catch(() => {
      if (this.#kept === kept) this.#kept = undefined;
    });
    return keys;
  }

  async #hash(hash: PasswordHash): Promise<LoginKeys> {
    return await keysOfPassword(await this.#ask(), hash);
  }

  async #ask(): Promise<string> {
    if (typeof this.#password === 'string') return this.#password;
    let password: unknown;
    try {
      password = await this.#password();
    } catch (error) {
      const message = `the password callback failed: ${messageOf(error)}`;
      throw new PasswordCallbackError(message, { cause: error });
    }
    if (typeof password === 'string') return password;
    throw new PasswordCallbackError(
      `the password callback must return a string, not ${typeof password}`,
    );
  }

  accepted(): void {
    this.#wasAccepted = true;
  }

  rejected(): boolean {
    if (typeof this.#password === 'string') return false;
    const mayHaveChanged = this.#wasAccepted;
    this.#wasAccepted = false;
    this.#kept = undefined;
    return mayHaveChanged;
  }
}

class TokenCredentials implements Credentials {
  readonly method = 'token';
  readonly name: string;
  readonly #keys: Promise<LoginKeys>;

  /** @throws HoldfastError `invalid-argument` */
  constructor(token: string) {
    const { id, secret } = readLoginToken(token);
    this.name = id;
    this.#keys = Promise.resolve(keysOf(secret));
  }

  keysFor(): Promise<LoginKeys> {
    return this.#keys;
  }

  accepted(): void {}

  rejected(): boolean {
    return false;
  }
}
