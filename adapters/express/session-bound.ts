/** The most keys that sessions may take: the option `maxKeys`, or a share of the state's limit. */
import { KIB } from '../../src/base/index.ts';
import type { Registry } from '../../src/client/index.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import { DEFAULT_MAX_KEYS } from './arguments.ts';

/** A key takes up to 1.6 KiB, so sessions leave half of the state, even when they have grown. */
const LIMIT_BYTES_PER_KEY = 4 * KIB;
const BYTES_PER_KEY = 1.6 * KIB;
/** New sessions leave this share of the limit free, whatever else is stored. Jobs need a tenth. */
const FREE_SHARE = 0.2;
const READ_EVERY_MS = 60_000;
/** Existing sessions may grow up to this share, so that a flood of new ones does not break them. */
export const GROWTH_SHARE = 1.25;

export class SessionBound {
  /** It never falls: a nearly full heap lowers the limit for a while, and must end no logins. */
  maxKeys: number;
  /** A program's own wrapper of a registry may have only the public methods. */
  readonly #registry: Registry & Partial<Pick<RegistryClient, 'stateUse'>>;
  #nextReadAtMs: number;
  #reading: Promise<void> | undefined;

  constructor(registry: Registry, maxKeys: number | undefined) {
    this.#registry = registry;
    this.maxKeys = maxKeys ?? DEFAULT_MAX_KEYS;
    this.#nextReadAtMs = maxKeys === undefined ? -Infinity : Infinity;
  }

  /** `keys` is what the sessions take now. Concurrent callers share one read. */
  async refresh(keys: number): Promise<void> {
    if (performance.now() < this.#nextReadAtMs) return;
    this.#reading ??= this.#read(keys).finally(() => (this.#reading = undefined));
    await this.#reading;
  }

  async #read(keys: number): Promise<void> {
    const state = await this.#registry.stateUse?.();
    const { usedBytes = 0, limitBytes = 0 } = state ?? {};
    const roomBytes = (1 - FREE_SHARE) * limitBytes - usedBytes;
    const fitting = Math.min(limitBytes / LIMIT_BYTES_PER_KEY, keys + roomBytes / BYTES_PER_KEY);
    this.maxKeys = Math.max(this.maxKeys, Math.floor(fitting));
    // So many keys date from a higher limit, which this process has missed. Only the first read
    // adopts them, or a flood that exceeds the bound a little would raise it each minute.
    if (this.#nextReadAtMs === -Infinity && keys > GROWTH_SHARE * this.maxKeys) this.maxKeys = keys;
    // A node that has just started may not know the limit yet, so the next call asks again.
    if (state !== undefined) this.#nextReadAtMs = performance.now() + READ_EVERY_MS;
  }
}
