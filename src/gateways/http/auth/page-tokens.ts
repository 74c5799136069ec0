const KEPT_MS = 10 * 60_000;

interface Made {
  readonly at: number;
  readonly token: Promise<string>;
}

/** Keeps the tokens of the login page for ten minutes: who logs in again there gets the same. */
export class PageTokens {
  /** The oldest come first. */
  readonly #made = new Map<string, Made>();

  /**
   * @param owner names the login and its address
   * @param isValid whether a token that was made earlier has not ended since
   */
  async find(
    owner: string,
    make: () => Promise<string>,
    isValid: (token: string) => boolean,
  ): Promise<string> {
    const now = performance.now();
    for (const [one, { at }] of this.#made) {
      if (now - at < KEPT_MS) break;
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
