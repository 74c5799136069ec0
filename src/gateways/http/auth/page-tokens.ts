const TTL_MS = 10 * 60_000;

interface Made {
  readonly at: number;
  readonly token: Promise<string>;
}

/** Caches the login page's tokens for ten minutes, so that a repeated login reuses its token. */
export class PageTokens {
  /** The cached tokens by owner, oldest first. */
  readonly #made = new Map<string, Made>();

  /**
   * Returns the owner's cached token, or creates one with `make`.
   * @param owner the cache key: the login id and the client's address
   * @param isValid whether a cached token is still valid
   */
  async find(
    owner: string,
    make: () => Promise<string>,
    isValid: (token: string) => boolean,
  ): Promise<string> {
    const now = performance.now();
    for (const [one, { at }] of this.#made) {
      if (now - at < TTL_MS) break;
      this.#made.delete(one);
    }
    const old = this.#made.get(owner);
    const kept = old === undefined ? undefined : await old.token.catch(() => undefined);
    if (kept !== undefined && isValid(kept)) return kept;
    const token = make();
    this.#made.delete(owner);
    this.#made.set(owner, { at: now, token });
    return await token;
  }
}
