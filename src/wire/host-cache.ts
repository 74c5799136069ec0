import type { LookupTimers } from './lookup-queue.ts';

/** How long a lookup may take before the last good result is used in its place. */
const FRESH_WAIT_MS = 100;
const MAX_NAMES = 4_096;

interface Host {
  lastGood?: readonly string[] | undefined;
  /** What callers get while a lookup is in flight. */
  pending?: Promise<readonly string[]> | undefined;
  hasFailed?: boolean;
}

/** Whether DNS has responded that a name has no address, as opposed to not responding. */
export function isUnknownName(error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException | undefined)?.code;
  return code === 'ENOTFOUND' || code === 'ENODATA';
}

/**
 * Keeps the last good addresses of each host, for times when DNS is slow or fails. Each call still
 * asks DNS, so a changed record takes effect at once. A deleted record is forgotten, since another
 * service may get its address.
 */
export class HostCache {
  readonly #lookup: (name: string) => Promise<readonly string[]>;
  readonly #timers: LookupTimers;
  /** In the order of their last use. */
  readonly #hosts = new Map<string, Host>();

  constructor(lookup: (name: string) => Promise<readonly string[]>, timers: LookupTimers) {
    this.#lookup = lookup;
    this.#timers = timers;
  }

  has(name: string): boolean {
    return this.#hosts.has(name);
  }

  /** Whether the last lookup of this name has failed, so that its addresses may be outdated. */
  isStale(name: string): boolean {
    return this.#hosts.get(name)?.hasFailed === true;
  }

  resolve(name: string): Promise<readonly string[]> {
    const host = this.#hosts.get(name) ?? {};
    this.#hosts.delete(name);
    this.#hosts.set(name, host);
    if (this.#hosts.size > MAX_NAMES) this.#hosts.delete(this.#hosts.keys().next().value!);
    host.pending ??= new Promise((resolve, reject) => {
      const { lastGood } = host;
      const cancel = lastGood && this.#timers.setDeadline(FRESH_WAIT_MS, () => resolve(lastGood));
      this.#refresh(name, host).finally(cancel).then(resolve, reject);
    });
    return host.pending;
  }

  async #refresh(name: string, host: Host): Promise<readonly string[]> {
    try {
      host.lastGood = await this.#lookup(name);
      host.hasFailed = false;
    } catch (error) {
      host.hasFailed = true;
      if (isUnknownName(error)) host.lastGood = undefined;
      if (host.lastGood === undefined) throw error;
    } finally {
      host.pending = undefined;
    }
    return host.lastGood;
  }
}
