/** Warns that the session limit is nearly reached, and names the client with the most sessions. */
import type { HttpNode } from '../http-node.ts';
import type { SessionUse } from '../page/data.ts';
import { LOCAL } from './point-in-time.ts';
import { valueOf } from './quantile.ts';

const NEARLY = 0.8;
/** How often sessions are counted by client. Counting is slow, and the result changes slowly. */
const COUNT_EVERY_MS = 10_000;
const COUNT_WITHIN_MS = 1_000;

export class NearlyFull {
  readonly #node: HttpNode;
  #countedAt = -Infinity;
  #topClient: SessionUse['most'] = undefined;

  constructor(node: HttpNode) {
    this.#node = node;
  }

  /**
   * Returns the number of open sessions and their limit; undefined unless the limit is nearly
   * reached.
   */
  async sessions(): Promise<SessionUse | undefined> {
    const metrics = new Map(this.#node.metrics().map((metric) => [metric.name, metric]));
    const open = valueOf(metrics, 'holdfast_sessions');
    const limit = valueOf(metrics, 'holdfast_sessions_limit');
    if (limit === 0 || open < limit * NEARLY) return undefined;
    if (performance.now() > this.#countedAt + COUNT_EVERY_MS) {
      this.#countedAt = performance.now();
      // Ignore errors: a quarantined node rejects reads, but its page must still show the status.
      this.#topClient = await this.#findTopClient().catch(() => undefined);
    }
    return { open, limit, ...(this.#topClient === undefined ? {} : { most: this.#topClient }) };
  }

  async #findTopClient(): Promise<SessionUse['most']> {
    const counts = new Map<string, number>();
    let most: SessionUse['most'];
    const options = { ...LOCAL, timeout: COUNT_WITHIN_MS };
    for (const { client } of (await this.#node.registry?.sessions(options)) ?? []) {
      if (client === undefined) continue;
      const { name, host } = client;
      const sessions = (counts.get(`${host} ${name}`) ?? 0) + 1;
      counts.set(`${host} ${name}`, sessions);
      if (sessions > (most?.sessions ?? 0)) most = { name, host, sessions };
    }
    return most;
  }
}
