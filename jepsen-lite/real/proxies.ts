/** The network of a cluster of real processes, with a separate port for each pair of nodes. */
import { NO_CONNECTION, rising } from '../faults/evidence.ts';
import type { ClientCutFault } from '../faults/fault.ts';
import type { Routes } from './child-command.ts';
import { LinkConditions } from './link-conditions.ts';
import { Links } from './links.ts';
import type { OperatorEffect } from './operator-effect.ts';
import { ProxyPort } from './proxy-port.ts';

/**
 * Nodes send to each other on connections that they opened themselves, so the messages from `from`
 * to `to` are one direction of one port's connections. The other direction only shows that the
 * stream is alive, and is left alone.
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

  /** The proxies that a node connects to instead of its peers, if it knows the peers' addresses. */
  routesOf(id: string): Routes {
    const ports = [...(this.#ports.get(id) ?? [])];
    return Object.fromEntries(ports.map(([to, { port }]) => [this.#endpoints.get(to)!, port]));
  }

  /** The node has another address now; its peers need new routes. */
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
  /** By the address that each node had at first. */
  readonly #ports: ReadonlyMap<string, ProxyPort>;
  /** The first address of nodes that have moved, by their later ones. */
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

  /** A node has moved. The client also reaches it at its old address, as with a stable DNS name. */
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
    // The next chunk is corrupted, so the fault needs some time to take effect.
    return { evidence, undo: () => undefined };
  }

  healAll(): void {
    for (const port of this.#ports.values()) port.back.healAll();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#ports.values()].map((port) => port.close()));
  }
}
