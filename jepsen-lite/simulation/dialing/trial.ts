/**
 * A test of progress at the end of a run. Random faults may leave no majority, so they permit no
 * bound. Here the healed cluster meets one fault at a time, and clients have their defaults.
 */
import { clientOn } from '../../../src/client/client-on-route.ts';
import { SILENCE_MS } from '../../../src/client/link/connection.ts';
import { registrySettings } from '../../../src/client/values/settings.ts';
import { bothDirections } from '../../faults/partition-links.ts';
import type { ClientNetwork, Route, SimulatedClient } from '../client-network.ts';
import type { SimulatedCluster } from '../cluster.ts';
import type { SimulatedNode } from '../node.ts';
import { routeTo } from '../own-route.ts';
import { channelsTo } from '../programs/nodes.ts';
import { ProgramThread } from '../programs/thread.ts';
import { RandomSource, randomFor } from '../random.ts';
import { BALANCER } from './balancer.ts';
import type { SimulatedDns } from './dns.ts';
import { Witness } from './witness.ts';

/** A client may go unserved for this long, plus `BOUND_TIMEOUTS` election timeouts. */
const BOUND_MS = 7_000;
const BOUND_TIMEOUTS = 6;
/** The defaults of clients, which suit election timeouts of up to a second. */
const SESSION_TTL_MS = 15_000;
const TIMEOUTS = { connectTimeoutMs: 1_000, silenceMs: SILENCE_MS };
/** The time after which a resolver gives up on one name server. */
const SLOW_LOOKUP_MS = 5_000;
const CHECK_MS = 100;

export class DialingTrial {
  readonly #cluster: SimulatedCluster;
  readonly #clients: ClientNetwork;
  readonly #dice: RandomSource;
  readonly #boundMs: number;
  readonly #ttlMs: number;
  readonly #witnesses = new Set<Witness>();
  #nodes: readonly SimulatedNode[];

  constructor(cluster: SimulatedCluster, clients: ClientNetwork) {
    this.#cluster = cluster;
    this.#clients = clients;
    this.#dice = new RandomSource(randomFor(cluster.seed, 'dialing trial'));
    const all = [cluster.configuration, ...cluster.hosts.values()];
    const timeoutMs = Math.max(...all.map(({ settings }) => settings.electionTimeoutMs ?? 0));
    this.#boundMs = Math.round(BOUND_MS + BOUND_TIMEOUTS * timeoutMs);
    this.#ttlMs = Math.round(SESSION_TTL_MS * Math.max(1, timeoutMs / 1_000));
    this.#nodes = cluster.running().filter(({ id }) => cluster.initialMembers.has(id));
  }

  /** A fault that was still pending may end a node, and so the trial. */
  get #isOver(): boolean {
    return this.#cluster.violations.isOver || this.#nodes.some((node) => node.incarnation.over);
  }

  async run(): Promise<void> {
    const { configuration, network, hosts, initialMembers } = this.#cluster;
    const cutsOff = configuration.extras?.includes('cutOffNodes') === true;
    if (!cutsOff && network.dns === undefined) return;
    if (this.#nodes.length < Math.max(3, initialMembers.size) || this.#isOver) return;
    if (this.#cluster.leader()?.openChannel === undefined) return;
    // Sessions rely on the rates of clocks.
    for (const { clock } of hosts.values()) clock.rate = 1;
    if (cutsOff) await this.#cutFromLeader();
    if (cutsOff && !this.#isOver) await this.#isolateBehindBalancer();
    if (network.dns !== undefined && !this.#isOver) await this.#breakDns(network.dns);
    for (const { clock, clockRate } of hosts.values()) clock.rate = clockRate;
  }

  async #cutFromLeader(): Promise<void> {
    const { network, sometimes } = this.#cluster;
    const node = this.#follower();
    const thread = this.#newThread(`the program of ${node.id}`, node);
    const others = this.#clients.addBeside(thread.name, []).othersOf(node.id, thread)!;
    others.isCounted = false;
    const settings = registrySettings({ sessionTtl: this.#ttlMs });
    const own = { environment: thread, settings };
    const route = routeTo(node, channelsTo({ node, thread }), own, others);
    const { registry } = clientOn(route, thread, settings);
    this.#witnesses.add(new Witness(thread, registry));
    await this.#getReady();
    const both = bothDirections([node.id], [this.#cluster.leader()?.id ?? '']);
    const links = this.#dice.chance(0.5) ? both : [this.#dice.pick(both)];
    for (const link of links) network.cut(...link);
    await this.#outlast(`with ${links.map((link) => link.join(' → ')).join(' and ')} cut`);
    network.healAll();
    await this.#expect('after a partition', 'the detour ends', () => others.channels.size === 0);
    await this.#endScene();
    if (!this.#isOver) sometimes.met('cutFromLeaderOutlasted');
  }

  async #isolateBehindBalancer(): Promise<void> {
    const { network, hosts, sometimes } = this.#cluster;
    const { connections } = this.#addClient('a client of the balancer', 'balancer');
    await this.#getReady();
    const id = [...connections][0]?.node?.id ?? '';
    for (const link of bothDirections([id], [...hosts.keys()])) network.cut(...link);
    await this.#outlast(`while ${id} was isolated`);
    await this.#endScene();
    if (!this.#isOver) sometimes.met('isolationOutlasted');
  }

  async #breakDns(dns: SimulatedDns): Promise<void> {
    const { hosts, sometimes, world } = this.#cluster;
    dns.fault = { delayMs: SLOW_LOOKUP_MS, fails: false };
    this.#restart(this.#follower());
    const clients = [
      this.#addClient('a new client', 'direct'),
      this.#addClient('a new client of the balancer', 'balancer'),
    ];
    const lookupsMs = SLOW_LOOKUP_MS * Math.max(1, hosts.size - 1);
    const areReady = (): boolean => this.#areReady() && this.#areConnected();
    await this.#expect('while DNS was slow', 'all connect', areReady, this.#boundMs + lookupsMs);

    dns.fault = { delayMs: this.#dice.pick([1, 4 * SLOW_LOOKUP_MS]), fails: true };
    // The second time, no lookup from before the outage is left.
    for (let round = 0; round < 2; round++) {
      clients.forEach(resetConnections);
      this.#resetLinksOf(this.#follower());
      await this.#outlast('while DNS was dead', this.#ttlMs / 2);
      await this.#expect('while DNS was dead', 'the nodes connect', () => this.#areConnected());
    }
    await this.#endScene();

    const client = this.#addClient('a client of a moving balancer', 'balancer');
    await this.#getReady();
    dns.records.set(BALANCER, `moved-${BALANCER}`);
    resetConnections(client);
    await this.#expectService('after a change of its DNS record', world.now);
    await this.#endScene();
    if (!this.#isOver) sometimes.met('dnsOutlasted');
  }

  #follower(): SimulatedNode {
    const leader = this.#cluster.leader();
    return this.#dice.pick(this.#nodes.filter((node) => node !== leader));
  }

  #restart({ id }: SimulatedNode): void {
    this.#cluster.end(id, false);
    this.#clients.nodeGone(id, false);
    this.#cluster.start(id);
    this.#nodes = this.#nodes.map((node) => (node.id === id ? this.#cluster.at(id).node! : node));
  }

  #resetLinksOf({ address }: SimulatedNode): void {
    const { network } = this.#cluster;
    for (const other of this.#nodes) {
      const target = network.at(other.address);
      if (target !== undefined) network.at(address)?.linkTo(target)?.lost();
    }
  }

  #newThread(name: string, node?: SimulatedNode): ProgramThread {
    const { world, seed } = this.#cluster;
    return new ProgramThread(world, name, randomFor(seed, name), () => node?.incarnation);
  }

  #addClient(name: string, route: Route): SimulatedClient {
    const [thread, client] = [this.#newThread(name), this.#clients.addBeside(name, [], route)];
    const options = { sessionTtl: this.#ttlMs };
    const connected = client.connect(thread, options, TIMEOUTS);
    const { registry } = clientOn(connected, thread, registrySettings(options));
    this.#witnesses.add(new Witness(thread, registry));
    return client;
  }

  #areReady(): boolean {
    return [...this.#witnesses].every(({ isReady }) => isReady);
  }

  #areConnected(): boolean {
    const nodes = this.#nodes;
    return nodes.every((one) => nodes.every(({ id }) => id === one.id || one.isConnectedTo(id)));
  }

  /** Waits a random time more, so that a fault may begin at any point between two renewals. */
  async #getReady(): Promise<void> {
    await this.#expect('without faults', 'clients are served', () => this.#areReady());
    await this.#outlast('without faults', this.#dice.between(0, this.#ttlMs / 3));
  }

  async #endScene(): Promise<void> {
    const cluster = this.#cluster;
    await this.#expectService('at the end of a fault', cluster.world.now);
    cluster.network.healAll();
    for (const witness of this.#witnesses) witness.stop();
    this.#witnesses.clear();
    const index = cluster.log.lastCommitted;
    const haveApplied = (): boolean => this.#nodes.every(({ raft }) => raft.appliedIndex >= index);
    await this.#outlast('without faults', 10 * this.#boundMs, haveApplied);
  }

  #expectService(when: string, sinceMs: number): Promise<void> {
    const areServed = (): boolean =>
      [...this.#witnesses].every((one) => one.isServedSince(sinceMs));
    return this.#outlast(when, Infinity, areServed);
  }

  async #expect(
    when: string,
    what: string,
    holds: () => boolean,
    boundMs = this.#boundMs,
  ): Promise<void> {
    await this.#outlast(when, boundMs, holds, boundMs);
    if (!holds()) this.#report(`${when}, this took more than ${boundMs} ms: ${what}`);
  }

  /** Checks the witnesses for `forMs`, or until `isDone`. */
  async #outlast(
    when: string,
    forMs = this.#ttlMs,
    isDone = (): boolean => false,
    boundMs = this.#boundMs,
  ): Promise<void> {
    const { world, violations } = this.#cluster;
    const untilMs = world.now + forMs;
    while (world.now < untilMs && !this.#isOver && !isDone()) {
      await world.runUntil(world.now + CHECK_MS, () => violations.isOver);
      for (const witness of this.#witnesses) {
        const complaint = witness.complaint(boundMs);
        if (complaint !== undefined) this.#report(`${when}, ${complaint}`);
      }
    }
  }

  #report(text: string): void {
    if (!this.#isOver) this.#cluster.violations.report('progress', text);
  }
}

function resetConnections({ connections }: SimulatedClient): void {
  for (const connection of connections) connection.reset('connection reset');
}
