import { messageOf } from '../../base/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import type { Discovery } from './discovery.ts';

const DISCOVER_AGAIN_MS = 1_000;
/** How long an unfinished discovery blocks the next one, so that hanging calls do not pile up. */
const DISCOVERY_TIMEOUT_MS = 10_000;
/** A load balancer may choose the same node again, so a search dials its address this often. */
const REDIALS = 3;
/** The same for a node that has vanished. So many timeouts fit into a session's default TTL. */
const REDIALS_AFTER_SILENCE = 8;

/**
 * The addresses at which a client may find its cluster: the configured ones, the discovered ones,
 * and the member addresses that nodes report.
 */
export class Endpoints {
  readonly #given: readonly string[];
  readonly #environment: ClientEnvironment;
  readonly #discovery: Discovery | undefined;
  #discovered: readonly string[] = [];
  #discoverFromMs = -Infinity;
  #members: readonly string[] = [];
  #reachesMembers = false;
  /** Why discovery returned no address; undefined if it returned some, or is not configured. */
  discoveryFault: string | undefined;
  /** An endpoint whose name has been looked up, with which a new client begins. */
  resolved: string | undefined;

  constructor(given: readonly string[], environment: ClientEnvironment, discovery?: Discovery) {
    this.#given = given;
    this.#environment = environment;
    this.#discovery = discovery;
    this.discoveryFault = discovery && 'the DNS lookup or the function has no result yet';
  }

  /** The addresses that the program supplied, directly or through discovery. */
  get named(): readonly string[] {
    if (this.#discovered.length === 0) return this.#given;
    return [...new Set([...this.#given, ...this.#discovered])];
  }

  /**
   * The addresses to try first. Once the client has reached a member at the address that it
   * advertises, these are the advertised addresses. Until then they are the configured and
   * discovered ones, since the client may be behind a proxy.
   */
  get preferred(): readonly string[] {
    return this.#reachesMembers ? this.#members : this.named;
  }

  /** The remaining addresses, used when none of the preferred ones works. */
  get #others(): readonly string[] {
    const { preferred } = this;
    const others = this.#reachesMembers ? this.named : this.#members;
    return others.filter((address) => !preferred.includes(address));
  }

  get all(): readonly string[] {
    return [...this.preferred, ...this.#others];
  }

  /**
   * Returns the addresses to try after the preferred ones in this round. If no member was ever
   * reached directly, returns only one member address per round: behind a firewall each attempt
   * costs a timeout, while the proxy may recover at any moment.
   */
  fallbacks(round: number): readonly string[] {
    const others = this.#others;
    if (this.#reachesMembers || others.length === 0) return others;
    return [others[round % others.length]!];
  }

  /**
   * The addresses to request a backup from. The first that works is used, so the configured
   * addresses come first.
   */
  get forBackup(): readonly string[] {
    return [...new Set([...this.#given, ...this.all])];
  }

  /** The preferred addresses, beginning with a random one, so that clients spread over them. */
  get shuffled(): readonly string[] {
    const isResolved = (one: string): number =>
      Number(this.#members.length === 0 && one === this.resolved);
    return this.#rotated(this.preferred).toSorted((a, b) => isResolved(b) - isResolved(a));
  }

  #rotated(addresses: readonly string[]): string[] {
    const start = Math.floor(this.#environment.random() * addresses.length);
    return [...addresses.slice(start), ...addresses.slice(0, start)];
  }

  /**
   * Returns the addresses at which to look for another node than the one reached at `address`.
   * That address is among them, since it may lead to several nodes.
   * @param isWide whether a fallback may come first, since all preferred nodes may be cut off
   */
  alternativesTo(address: string, round: number, isWide: boolean): string[] {
    const isOther = (one: string): boolean => one !== address;
    const isShared = this.#members.length !== 1 && !this.#members.includes(address);
    const again = Array<string>(isShared ? REDIALS : 1).fill(address);
    const [first, last] = [this.preferred.filter(isOther), this.fallbacks(round).filter(isOther)];
    if (isWide && first.length > 0) return [...this.#rotated([...first, ...last]), ...again];
    return [...this.#rotated(first), ...again, ...last];
  }

  /**
   * Returns the round that follows when a node has gone silent behind a load balancer; undefined
   * without one. The balancer accepts TCP for that node too, so a timeout there means no slow node.
   */
  get roundAfterSilence(): string[] | undefined {
    if (this.#reachesMembers || this.#members.length < 2 || this.#others.length === 0)
      return undefined;
    const { shuffled } = this;
    return Array.from(
      { length: Math.ceil(REDIALS_AFTER_SILENCE / shuffled.length) },
      () => shuffled,
    ).flat();
  }

  /** Whether the client has one endpoint, and has never reached a member at its own address. */
  get mayBeBalancer(): boolean {
    return !this.#reachesMembers && this.named.length === 1;
  }

  /** Whether this is a member's own address, although the client has only used others so far. */
  mayBeHidden(address: string): boolean {
    return !this.#reachesMembers && this.#others.includes(address);
  }

  /** Whether a call that gets no response could be sent to another node. */
  get hasSeveral(): boolean {
    return this.#given.length + this.#discovered.length > 1 || this.#members.length > 1;
  }

  /** Records the member addresses that the node at `address` has reported. */
  learn(members: readonly string[], address: string): void {
    this.#members = members;
    this.#reachesMembers ||= members.includes(address);
  }

  /** Runs discovery again, rate-limited. A failure keeps the previous addresses. */
  async rediscover(): Promise<void> {
    const nowMs = this.#environment.now();
    if (this.#discovery === undefined || nowMs < this.#discoverFromMs) return;
    this.#discoverFromMs = nowMs + DISCOVERY_TIMEOUT_MS;
    try {
      const found = await this.#discovery();
      const none = 'the DNS name or function gave no address (a wrong name, or no replica yet?)';
      this.discoveryFault = found.length === 0 ? none : undefined;
      if (found.length > 0) this.#discovered = found;
    } catch (error) {
      this.discoveryFault = messageOf(error);
    }
    this.#discoverFromMs = nowMs + DISCOVER_AGAIN_MS;
  }
}
