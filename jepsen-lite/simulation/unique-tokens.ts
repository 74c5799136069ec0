/** Checks that no fencing token and no session id is issued twice, by any of the clusters. */
import type { Violations } from './violations.ts';

export class UniqueTokens {
  readonly #violations: Violations;
  readonly #lastToken: number;
  readonly #lastSession: number;
  readonly #by = new Map<string, string>();

  /**
   * @param lastToken an upper bound of the fencing tokens that the original cluster has issued;
   * `lastSession` is that of its session ids
   */
  constructor(violations: Violations, lastToken: number, lastSession: number) {
    this.#violations = violations;
    this.#lastToken = lastToken;
    this.#lastSession = lastSession;
  }

  add(cluster: string, lock: { readonly token: number; readonly session: number }): void {
    this.#check(cluster, 'token', lock.token, this.#lastToken);
    this.#check(cluster, 'session', lock.session, this.#lastSession);
  }

  #check(cluster: string, what: string, value: number, last: number): void {
    const key = `${what} ${value}`;
    const before = value <= last ? 'the first cluster' : this.#by.get(key);
    this.#by.set(key, cluster);
    // All locks of one client share its session.
    if (before === undefined || (what === 'session' && before === cluster)) return;
    this.#violations.report('given-once', `${cluster} gave out ${key}, as ${before} did`);
  }
}
