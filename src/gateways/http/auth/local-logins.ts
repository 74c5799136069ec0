import { createHash, randomBytes } from 'node:crypto';

const PREFIX = 'local.';
const SECRET_BYTES = 32;
/** Beyond this many cookies, the oldest one is evicted. */
const MAX_COOKIES = 1_000;
export const LOCAL_SECONDS = 3600;

interface LocalLogin {
  /**
   * The id of the password login that created the cookie. The cookie ends when the password changes
   * or its user is removed.
   */
  readonly login: number;
  /** The expiry date, in ms since 1970. */
  readonly endsAt: number;
}

export function isLocalCookie(cookie: string): boolean {
  return cookie.startsWith(PREFIX);
}

/**
 * Node-local logins to the live page, for when the cluster cannot store a token. An operator needs
 * the page most during an outage.
 */
export class LocalLogins {
  /**
   * The logins by the hash of their cookie, oldest first. Hashing keeps the lookup time from
   * revealing a cookie.
   */
  readonly #logins = new Map<string, LocalLogin>();

  /** Creates a cookie for `login`, and returns its value. */
  add(login: number): string {
    const cookie = PREFIX + randomBytes(SECRET_BYTES).toString('base64url');
    this.#logins.set(hashOf(cookie), { login, endsAt: Date.now() + LOCAL_SECONDS * 1000 });
    const [oldest] = this.#logins.keys();
    if (this.#logins.size > MAX_COOKIES) this.#logins.delete(oldest!);
    return cookie;
  }

  /** Returns the login of a cookie, or undefined if it is unknown or has ended. */
  find(cookie: string): number | undefined {
    const found = this.#logins.get(hashOf(cookie));
    return found !== undefined && Date.now() < found.endsAt ? found.login : undefined;
  }

  remove(cookie: string): void {
    this.#logins.delete(hashOf(cookie));
  }
}

function hashOf(cookie: string): string {
  return createHash('sha256').update(cookie).digest('base64');
}
