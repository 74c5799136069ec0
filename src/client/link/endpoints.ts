import { messageOf } from '../../base/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import type { Discovery } from './discovery.ts';

const DISCOVER_AGAIN_MS = 1_000;
/** Calls of a discovery that hangs must not pile up. */
const DISCOVERY_TIMEOUT_MS = 10_000;

/** Where a client may find its cluster: the given or discovered addresses, and the members. */
export class Endpoints {
  readonly #given: readonly string[];
  readonly #environment: ClientEnvironment;
  readonly #discovery: Discovery | undefined;
  #discovered: readonly string[] = [];
  #discoverFromMs = -Infinity;
  #members: readonly string[] = [];
  #reachesMembers = false;
  /** Why discovery gave no address; undefined if it gave some, or if there is none. */
  discoveryFault: string | undefined;

  constructor(given: readonly string[], environment: ClientEnvironment, discovery?: Discovery) {
    this.#given = given;
    this.#environment = environment;
    this.#discovery = discovery;
    this.discoveryFault = discovery && 'no result yet';
  }

  /** The addresses that the program named, itself or by discovery. */
  get named(): readonly string[] {
    if (this.#discovered.length === 0) return this.#given;
    return [...new Set([...this.#given, ...this.#discovered])];
  }

  /** The members, unless they may be out of reach: a client behind a proxy has other addresses. */
  get preferred(): readonly string[] {
    return this.#reachesMembers ? this.#members : this.named;
  }

  /** The other addresses, for when none of the preferred ones serves. */
  get #others(): readonly string[] {
    const { preferred } = this;
    const others = this.#reachesMembers ? this.named : this.#members;
    return others.filter((address) => !preferred.includes(address));
  }

  get all(): readonly string[] {
    return [...this.preferred, ...this.#others];
  }

  /**
   * The addresses that end the round with this number. Members that were never reached take turns:
   * behind a firewall each costs a timeout, while the proxy may serve again at once.
   */
  fallbacks(round: number): readonly string[] {
    const others = this.#others;
    if (this.#reachesMembers || others.length === 0) return others;
    return [others[round % others.length]!];
  }

  /** A backup comes from the first that serves, so those that the program gave come first. */
  get forBackup(): readonly string[] {
    return [...new Set([...this.#given, ...this.all])];
  }

  mayHaveOtherThan(address: string): boolean {
    return this.#discovery !== undefined || this.all.some((other) => other !== address);
  }

  /** Whether a call that gets no response could be sent to another node. */
  get hasSeveral(): boolean {
    return this.#given.length + this.#discovered.length > 1 || this.#members.length > 1;
  }

  /** The node that the client has reached at `address` has reported the members. */
  learn(members: readonly string[], address: string): void {
    this.#members = members;
    this.#reachesMembers ||= members.includes(address);
  }

  /** Asks discovery again, at a bounded rate. A failure keeps the former addresses. */
  async rediscover(): Promise<void> {
    const nowMs = this.#environment.now();
    if (this.#discovery === undefined || nowMs < this.#discoverFromMs) return;
    this.#discoverFromMs = nowMs + DISCOVERY_TIMEOUT_MS;
    try {
      const found = await this.#discovery();
      this.discoveryFault = found.length === 0 ? 'it lists no address' : undefined;
      if (found.length > 0) this.#discovered = found;
    } catch (error) {
      this.discoveryFault = messageOf(error);
    }
    this.#discoverFromMs = nowMs + DISCOVER_AGAIN_MS;
  }
}
