import { createHmac, randomBytes } from 'node:crypto';

const KEPT_MS = 10 * 60_000;

/** A password that is being checked, or was right. */
export interface Known<Found> {
  readonly found: Promise<Found>;
  /** The addresses that have proven to know it. */
  readonly hosts: Set<string>;
}

/**
 * Remembers for ten minutes which passwords were right, since checking one takes 0.1 s. They are
 * kept as codes that only this process can make.
 */
export class PasswordCache<Found> {
  readonly #key = randomBytes(32);
  /** The oldest come first. */
  readonly #known = new Map<string, Known<Found> & { readonly at: number }>();

  /**
   * Checks the password unless it is known. Rejects like `check`.
   *
   * @param isValid whether what an earlier check has found still holds
   */
  async find(
    { name, password }: { readonly name: string; readonly password: string },
    check: () => Promise<Found>,
    isValid: (found: Found) => boolean,
  ): Promise<Known<Found>> {
    const now = performance.now();
    for (const [code, { at }] of this.#known) {
      if (now - at < KEPT_MS) break;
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
