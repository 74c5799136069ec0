/** Clients of one release that increment counters while a cluster is upgraded and closed. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { HoldfastClient, HoldfastError } from '../../src/client/index.ts';

/** The only prefix that clients may use once access is closed. */
export const PREFIX = 'work/';
const PAUSE_MS = 10;

export class AccessWork {
  readonly #connect: () => Promise<HoldfastClient>;
  readonly #key: string;
  #client: HoldfastClient | undefined = undefined;
  #isStopped = false;
  #ended: readonly Promise<void>[] = [];
  #counted = 0;
  /** Calls of unknown outcome. */
  #unknown = 0;
  #reported = 0;
  readonly #rejections = new Set<string>();

  constructor(name: string, connect: () => Promise<HoldfastClient>) {
    this.#key = `${PREFIX}${name}`;
    this.#connect = connect;
  }

  async begin(): Promise<void> {
    const client = await this.#connect();
    this.#client = client;
    this.#isStopped = false;
    this.#ended = [this.#count(client), this.#watch(client)];
  }

  async end(): Promise<void> {
    this.#isStopped = true;
    await this.#client?.close();
    await Promise.all(this.#ended);
  }

  async #count({ registry }: HoldfastClient): Promise<void> {
    while (!this.#isStopped) {
      try {
        await registry.increment(this.#key);
        this.#counted += 1;
      } catch (error) {
        this.#failed(error as HoldfastError);
      }
      await sleep(PAUSE_MS);
    }
  }

  async #watch({ registry }: HoldfastClient): Promise<void> {
    try {
      for await (const { key } of registry.watch({ prefix: PREFIX })) {
        if (key === this.#key) this.#reported += 1;
      }
    } catch (error) {
      this.#failed(error as HoldfastError);
    }
  }

  #failed({ code, outcome, message }: HoldfastError): void {
    if (this.#isStopped || outcome === 'unknown') this.#unknown += 1;
    else this.#rejections.add(`${code}: ${message}`);
  }

  /** Waits for further calls and events. @throws after a rejection, or without progress */
  async goesOn(): Promise<void> {
    const [counted, reported] = [this.#counted, this.#reported];
    const endAt = performance.now() + 20_000;
    while (this.#counted < counted + 20 || this.#reported < reported + 20) {
      this.#reject();
      if (performance.now() > endAt) throw new Error(`${this.#key} does not go on`);
      await sleep(PAUSE_MS);
    }
    this.#reject();
  }

  #reject(): void {
    if (this.#rejections.size > 0) throw new Error([...this.#rejections].join('; '));
  }

  /** @throws when an increment was lost or happened twice */
  async check({ registry }: HoldfastClient): Promise<void> {
    const value = Number((await registry.get(this.#key))?.text());
    const most = this.#counted + this.#unknown;
    if (value >= this.#counted && value <= most) return;
    throw new Error(`${this.#key} is ${value}, and has to be from ${this.#counted} to ${most}`);
  }
}
