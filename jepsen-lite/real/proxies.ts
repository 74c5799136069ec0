/** The network of a cluster of real processes, with a separate port for each pair of nodes. */
import { NO_CONNECTION, rising } from '../faults/evidence.ts';
import type { ClientCutFault } from '../faults/fault.ts';
import type { Routes } from './child-command.ts';
import { LinkConditions } from './link-conditions.ts';
import { Links } from './links.ts';
import type { OperatorEffect } from './operator-effect.ts';
import { ProxyPort } from './proxy-port.ts';

/**
 * The proxies between nodes. A node sends only on connections that it opened itself, so faults of
 * the link `from` to `to` apply to one direction of one port. The reverse direction only shows that
 * the stream is alive, and gets no faults.
 */
export class PeerProxies extends Links {
  readonly #ports = new Map<string, Map<string, ProxyPort>>();
  /** The current address of each node. */
  readonly #endpoints: Map<string, string>;

  private constructor(endpoints: ReadonlyMap<string, string>) {
    super(endpoints.keys());
    this.#endpoints = new Map(endpoints);
  }

  static async open(
    endpoints: ReadonlyMap<string, string>,
    random: () => number,
  ): Promise<PeerProxies> {
    const proxies = new PeerProxies(endpoints);
    const back = new LinkConditions();
    for (const from of endpoints.keys()) {
      const ports = new Map<string, ProxyPort>();
      proxies.#ports.set(from, ports);
      for (const [to, endpoint] of endpoints) {
        if (to === from) continue;
        const both = { forth: proxies.conditions(from, to), back };
        ports.set(to, await ProxyPort.open(endpoint, random, () => both));
      }
    }
    return proxies;
  }

  /** Maps each peer's current address to the proxy port that this node must use instead. */
  routesOf(id: string): Routes {
    const ports = [...(this.#ports.get(id) ?? [])];
    return Object.fromEntries(ports.map(([to, { port }]) => [this.#endpoints.get(to)!, port]));
  }

  /** Retargets the proxies to a node's new address. The caller must send its peers new routes. */
  moved(id: string, endpoint: string): void {
    this.#endpoints.set(id, endpoint);
    for (const ports of this.#ports.values()) ports.get(id)?.retarget(endpoint);
  }

  async close(): Promise<void> {
    const ports = [...this.#ports.values()].flatMap((some) => [...some.values()]);
    await Promise.all(ports.map((port) => port.close()));
  }
}

/** One client's connections to the nodes, which advertise their addresses to it. */
export class ClientProxies {
  /** The proxy port of each node, by the node's original address. */
  readonly #ports: ReadonlyMap<string, ProxyPort>;
  /** Maps each later address of a moved node to its original address. */
  readonly #first = new Map<string, string>();

  private constructor(ports: ReadonlyMap<string, ProxyPort>) {
    this.#ports = ports;
  }

  static async open(endpoints: readonly string[], random: () => number): Promise<ClientProxies> {
    const ports = new Map<string, ProxyPort>();
    for (const endpoint of endpoints) ports.set(endpoint, await ProxyPort.open(endpoint, random));
    return new ClientProxies(ports);
  }

  /** The proxied address at which this client reaches the node with this address. */
  addressOf(endpoint: string): string {
    return this.#portOf(endpoint)?.address ?? endpoint;
  }

  /** The number of connections that the client ever opened. */
  get opened(): number {
    return [...this.#ports.values()].reduce((sum, port) => sum + port.opened, 0);
  }

  /**
   * Retargets a moved node's proxy, so that the client also reaches it at its old address, as with
   * a stable DNS name.
   */
  moved(from: string, to: string): void {
    this.#portOf(from)?.retarget(to);
    this.#first.set(to, this.#first.get(from) ?? from);
  }

  #portOf(endpoint: string): ProxyPort | undefined {
    return this.#ports.get(this.#first.get(endpoint) ?? endpoint);
  }

  silence(): void {
    for (const port of this.#ports.values()) port.back.cut();
  }

  endSilence(): void {
    for (const port of this.#ports.values()) port.back.heal();
  }

  /** Silences the connections, or breaks them: at once, within a frame, or by a flipped bit. */
  cut(how: ClientCutFault['how']): Pick<OperatorEffect, 'undo' | 'evidence'> {
    const ports = [...this.#ports.values()];
    const fault = how === 'silence' ? 'cut' : 'spoiled';
    const evidence = rising(NO_CONNECTION, () => {
      return ports.reduce((sum, { forth, back }) => sum + forth.hits[fault] + back.hits[fault], 0);
    });
    if (how === 'silence') {
      this.silence();
      return { evidence, undo: () => this.endSilence() };
    }
    if (how === 'reset') {
      for (const port of ports) port.reset();
      evidence.end();
      return { evidence };
    }
    for (const port of ports) port.spoilAll(how);
    // The no-op `undo` keeps the fault active for its duration, since it takes effect only with the
    // next chunk.
    return { evidence, undo: () => undefined };
  }

  healAll(): void {
    for (const port of this.#ports.values()) port.back.healAll();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#ports.values()].map((port) => port.close()));
  }
}
