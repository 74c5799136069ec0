import { createHmac, randomBytes } from 'node:crypto';

const TTL_MS = 10 * 60_000;

/** The cache entry for a password that is being verified, or was found to be correct. */
export interface Known<Found> {
  readonly found: Promise<Found>;
  /** The IP addresses that have sent this password. */
  readonly hosts: Set<string>;
}

/**
 * Caches correct passwords for ten minutes, since verifying one takes 0.1 s. They are stored as
 * HMACs with a key that only this process has.
 */
export class PasswordCache<Found> {
  readonly #key = randomBytes(32);
  /** The cache entries by HMAC of user name and password, oldest first. */
  readonly #known = new Map<string, Known<Found> & { readonly at: number }>();

  /**
   * Returns the cached result for a password, or verifies it with `check`. Rejects if `check` does.
   * @param isValid whether a cached result is still valid
   */
  async find(
    { name, password }: { readonly name: string; readonly password: string },
    check: () => Promise<Found>,
    isValid: (found: Found) => boolean,
  ): Promise<Known<Found>> {
    const now = performance.now();
    for (const [code, { at }] of this.#known) {
      if (now - at < TTL_MS) break;
      this.#known.delete(code);
    }
    const text = JSON.stringify([name, password]);
    const code = createHmac('sha256', this.#key).update(text).digest('base64');
    const old = this.#known.get(code);
    if (old !== undefined) {
      if (isValid(await old.found)) return old;
      if (this.#known.get(code) === old) this.#known.delete(code);
    }
    const known = { at: now, found: check(), hosts: new Set<string>() };
    this.#known.set(code, known);
    try {
      await known.found;
      return known;
    } catch (error) {
      if (this.#known.get(code) === known) this.#known.delete(code);
      throw error;
    }
  }
}
