/** Injects the faults of a run, each at its time, and records their effects. */
import { unreachable } from '../../src/base/index.ts';
import {
  Evidence,
  NO_CONNECTION,
  NO_MESSAGE_HIT,
  NO_TRAFFIC,
  rising,
  seenEffect,
} from '../faults/evidence.ts';
import { LEADER } from '../faults/fault.ts';
import type {
  ClientCutFault,
  BusyFault,
  ClockLeapFault,
  DirectedLink,
  DnsFault,
  Fault,
  HolderPauseFault,
  MembershipFault,
  MoveFault,
  NodeTarget,
  PartitionFault,
  PauseFault,
  SlowLinkFault,
  WeatherFault,
} from '../faults/fault.ts';
import { startAmbushes } from './ambushes.ts';
import type { ClientNetwork } from './client-network.ts';
import type { SimulatedCluster } from './cluster.ts';
import { AFTER_WAKING_MS } from './process-clock.ts';
import type { SimulatedHost } from './host.ts';
import type { Neighbour } from './neighbour.ts';
import type { Operator } from './operator.ts';
import type { InjectedFault, NodeDisk } from './run-record.ts';

/** A crash that should hit an unfinished write polls for one this many times. */
const PENDING_POLLS = 40;
import { RandomSource } from './random.ts';
import { startRepeats } from './repeats.ts';

/**
 * The effect of a fault: the nodes it hit, and how to undo it; or the reason why it did nothing.
 */
interface Effect {
  readonly targets: readonly string[];
  /** Undoes the fault. Called after `forMs`, unless the run's fault phase has ended by then. */
  readonly undo?: () => void;
  readonly note?: string;
  /** Shows whether the fault took effect. Absent if injecting the fault is proof enough. */
  readonly evidence?: Evidence;
}

const NO_CLIENT = 'there is no such client';
const IS_DOWN = 'the node was down';

const nothing = (why: string): Effect => ({ targets: [], note: `not carried out: ${why}` });

interface Entry {
  readonly fault: Fault;
  readonly effect: Effect;
  readonly fromMs: number;
  toMs: number;
}

export class FaultInjector {
  readonly #cluster: SimulatedCluster;
  readonly #clients: ClientNetwork;
  readonly #operator: Operator;
  readonly #neighbour: Neighbour | undefined;
  /** Injects the faults on nodes of the neighbouring cluster. */
  readonly #beside: FaultInjector | undefined;
  readonly #entries: Entry[] = [];
  #isOver = false;
  #stopRepeats: (() => void) | undefined = undefined;

  constructor(
    cluster: SimulatedCluster,
    clients: ClientNetwork,
    operator: Operator,
    neighbour?: Neighbour,
  ) {
    this.#cluster = cluster;
    this.#clients = clients;
    this.#operator = operator;
    this.#neighbour = neighbour;
    this.#beside =
      neighbour && new FaultInjector(neighbour.cluster, neighbour.clients, neighbour.operator);
  }

  /** Starts the faults; `atMs` of each counts from here. */
  begin(faults: readonly Fault[]): void {
    const { world } = this.#cluster;
    this.#stopRepeats = startRepeats(this.#cluster, this.#clients);
    if (this.#cluster.configuration.isStorm === true) {
      const fromMs = world.now;
      startAmbushes(this.#cluster, (fault) =>
        this.#execute({ ...fault, atMs: world.now - fromMs }),
      );
    }
    for (const fault of faults) {
      const injector = (this.#isBeside(fault) ? this.#beside : undefined) ?? this;
      world.after(fault.atMs, () => injector.#execute(fault));
    }
  }

  #isBeside(fault: Fault): boolean {
    if (!('node' in fault) || fault.type === 'move') return false;
    return this.#neighbour?.cluster.hosts.has(fault.node) === true;
  }

  /** Stops starting and undoing faults. Those that are in effect stay until they are healed. */
  end(): void {
    this.#isOver = true;
    this.#stopRepeats?.();
    this.#clients.holderPauses?.end();
    this.#beside?.end();
  }

  /** Records the present time as the end of all faults that were still in effect. */
  healed(): void {
    this.#beside?.healed();
    for (const entry of this.#entries) {
      entry.toMs = Math.min(entry.toMs, this.#cluster.world.now);
      entry.effect.evidence?.end();
    }
  }

  records(): InjectedFault[] {
    const own = this.#entries.map(({ fault, effect, fromMs, toMs }) => {
      const untilMs = Math.min(toMs, this.#cluster.world.now);
      return { fault, ...seenEffect(effect), fromMs, toMs: untilMs };
    });
    const ofHolders = this.#clients.holderPauses?.records() ?? [];
    return [...own, ...ofHolders, ...(this.#beside?.records() ?? [])];
  }

  #execute(fault: Fault): void {
    if (this.#isOver) return;
    if (fault.type === 'holderPause') return this.#clients.holderPauses?.inject(fault);
    const { world } = this.#cluster;
    const effect = this.#effectOf(fault);
    if (effect.targets.length > 0) this.#operator.bootstrap.note(fault);
    const { undo, evidence, ...logged } = effect;
    const fromMs = world.now;
    world.logged(`${fromMs.toFixed(1)} FAULT ${JSON.stringify({ ...fault, ...logged })}`);
    const entry = { fault, effect, fromMs, toMs: undo === undefined ? fromMs : Infinity };
    this.#entries.push(entry);
    if (undo === undefined) return;
    world.after(fault.forMs, () => {
      if (this.#isOver) return;
      entry.toMs = world.now;
      evidence?.end();
      undo();
    });
  }

  #effectOf(fault: Exclude<Fault, HolderPauseFault>): Effect {
    switch (fault.type) {
      case 'partition':
        return this.#partition(fault);
      case 'weather':
        return this.#addNoise(fault);
      case 'slowLink':
        return this.#slowLink(fault);
      case 'dns':
        return this.#breakDns(fault);
      case 'powerLoss':
        return this.#powerLoss();
      case 'clientPause':
        if (this.#clients.incarnationOf(fault.client) === undefined) return nothing(NO_CLIENT);
        this.#clients.pause(fault.client, this.#endOf(fault), fault.asleep === true);
        return { targets: [`client-${fault.client}`], undo: () => {} };
      case 'clientCut':
        return this.#cutClient(fault);
      case 'clockLeap':
        return this.#leap(fault);
      case 'move':
        return this.#neighbour?.cluster.hosts.has(fault.node) === true
          ? this.#neighbour.move(fault.node)
          : nothing('there is no other cluster with such a node');
      case 'transfer':
        return this.#operator.members.transfer(fault.to);
      case 'fullMemory':
        return this.#operator.memory.fill(fault.heapOf);
      case 'membership':
        return this.#operator.members.change(fault);
      case 'raiseLevel':
        return this.#operator.releases.raiseLevel();
      case 'apply':
      case 'backup':
      case 'reinstall':
      case 'address':
      case 'certificate':
      case 'copy':
      case 'frozenOwner':
      case 'settings':
      case 'upgrade':
      case 'crash':
      case 'busy':
      case 'pause':
      case 'clockRate':
      case 'clockJump':
      case 'disk':
      case 'damage':
      case 'wipe':
      case 'oldDisk':
        return this.#onNode(fault);
      default:
        return unreachable(fault);
    }
  }

  #addNoise(fault: WeatherFault): Effect {
    const { network } = this.#cluster;
    network.noise = fault;
    const evidence = rising(NO_MESSAGE_HIT, () => network.noiseHits);
    return { targets: this.#names(), undo: () => (network.noise = undefined), evidence };
  }

  #breakDns(fault: DnsFault): Effect {
    const { dns } = this.#cluster.network;
    if (dns === undefined) return nothing('the run lacks the extra names');
    dns.fault = fault;
    const evidence = rising('it hit no lookup', () => dns.hits);
    return { targets: this.#names(), undo: () => (dns.fault = undefined), evidence };
  }

  #cutClient(fault: ClientCutFault): Effect {
    const { client, how } = fault;
    const isConnected = (): boolean => this.#clients.hasConnections(client);
    const wasConnected = isConnected();
    // Silence also hits the connections that are opened while it lasts.
    const evidence = new Evidence(
      NO_CONNECTION,
      () => wasConnected || (how === 'silence' && isConnected()),
    );
    this.#clients.cut(client, how, this.#endOf(fault));
    return { targets: [`client-${client}`], undo: () => {}, evidence };
  }

  #leap({ machine, clock, byMs }: ClockLeapFault): Effect {
    const isClient = typeof machine === 'number';
    const incarnation = isClient
      ? this.#clients.incarnationOf(machine)
      : this.#resolve(machine)?.node?.incarnation;
    if (incarnation === undefined) return nothing('there is no such machine');
    incarnation.leap(clock, byMs);
    return { targets: [incarnation.name], undo: () => incarnation.leap(clock, -byMs) };
  }

  #onNode(
    fault: Exclude<Extract<Fault, { node: NodeTarget }>, MembershipFault | MoveFault>,
  ): Effect {
    const host = this.#resolve(fault.node);
    if (host === undefined) return nothing('there is no leader');
    const { id, clock } = host;
    const wasUp = host.node !== undefined;
    const mayStall = ['pause', 'busy', 'disk', 'frozenOwner'].includes(fault.type);
    if (mayStall && this.#operator.copies.original === id)
      return nothing(`a copy of ${id} is running`);
    switch (fault.type) {
      case 'crash':
        return this.#crash(host, fault.whilePending, fault.power);
      case 'pause':
        return this.#pause(host, fault);
      case 'busy':
        return this.#load(host, fault);
      case 'clockRate':
        clock.rate = fault.rate;
        return {
          targets: [id],
          undo: () => (clock.rate = host.clockRate),
          evidence: new Evidence(IS_DOWN, () => wasUp || host.node !== undefined),
        };
      case 'clockJump':
        clock.jump(fault.byMs);
        return { targets: [id], evidence: new Evidence(IS_DOWN, () => wasUp) };
      case 'disk':
        return this.#disk(host, fault.how);
      case 'damage':
        return this.#operator.damage(host, fault.how, fault.where);
      case 'wipe':
        return this.#operator.wipe(host);
      case 'oldDisk':
        return this.#operator.useOldDisk(host);
      case 'settings':
        return this.#operator.changeSettings(host, fault.settings);
      case 'apply':
        host.applying = 'fails';
        return { targets: [id] };
      case 'backup':
        return this.#operator.restores.take(host);
      case 'reinstall':
        return this.#operator.reinstall(host);
      case 'address':
        return this.#operator.changeAddress(host, fault);
      case 'certificate':
        return this.#operator.renewCertificate(host);
      case 'copy':
        return this.#operator.copies.start(host);
      case 'frozenOwner':
        return this.#operator.frozenOwners.freeze(host, fault.forMs);
      case 'upgrade':
        return this.#operator.releases.change(host, fault);
      default:
        return unreachable(fault);
    }
  }

  #endOf(fault: Fault): number {
    return this.#cluster.world.now + fault.forMs;
  }

  #names(): string[] {
    return [...this.#cluster.hosts.keys()];
  }

  #resolve(target: NodeTarget): SimulatedHost | undefined {
    const id = target === LEADER ? this.#cluster.leader()?.id : target;
    return id === undefined ? undefined : this.#cluster.hosts.get(id);
  }

  #partition(fault: PartitionFault): Effect {
    const { network, world } = this.#cluster;
    const links = fault.shape === 'leader' ? this.#linksOfLeader() : fault.links;
    if (links.length === 0) return nothing('there is no leader');
    let isCut = false;
    const set = (cut: boolean): void => {
      if (cut === isCut) return;
      isCut = cut;
      for (const [from, to] of links) {
        if (cut) network.cut(from, to);
        else network.heal(from, to);
      }
    };
    set(true);
    let isOver = false;
    const flap = (): void => {
      if (isOver || this.#isOver) return;
      set(!isCut);
      world.after(fault.flapMs, flap);
    };
    if (fault.flapMs > 0) world.after(fault.flapMs, flap);
    const undo = (): void => {
      isOver = true;
      set(false);
    };
    const hits = (): number => links.reduce((sum, link) => sum + network.hits('cut', ...link), 0);
    return { targets: [...new Set(links.flat())], undo, evidence: rising(NO_TRAFFIC, hits) };
  }

  #linksOfLeader(): DirectedLink[] {
    const leader = this.#cluster.leader()?.id;
    return leader === undefined ? [] : this.#linksOf(leader);
  }

  #linksOf(id: string): DirectedLink[] {
    const others = this.#names().filter((name) => name !== id);
    return others.flatMap((name): DirectedLink[] => [
      [id, name],
      [name, id],
    ]);
  }

  #slowLink({ from, to, delayMs, bytesPerMs = Infinity }: SlowLinkFault): Effect {
    const { network } = this.#cluster;
    const set = (slowMs: number, bandwidth: number): void => {
      network.slow(from, to, slowMs);
      network.narrow(from, to, bandwidth);
    };
    set(delayMs, bytesPerMs);
    const evidence = rising(NO_TRAFFIC, () => network.hits('slow', from, to));
    return { targets: [from, to], undo: () => set(0, Infinity), evidence };
  }

  #crash(host: SimulatedHost, whilePending: boolean, power: boolean): Effect {
    const { id, disk } = host;
    if (host.node === undefined) return nothing(`${id} is down already`);
    const { node } = host;
    let pollsLeft = whilePending ? PENDING_POLLS : 0;
    let hasCrashed = false;
    const evidence = new Evidence('the crash still waited for a write', () => hasCrashed);
    const crash = (): void => {
      if (this.#isOver || host.node !== node) return;
      // A power loss spends half of its polls waiting for unsynced data, which is rare, before a
      // pending write suffices.
      const isSoon = disk.pending !== undefined && (!power || pollsLeft <= PENDING_POLLS / 2);
      if (pollsLeft > 0 && !isSoon && !(power && disk.hasUnsynced)) {
        pollsLeft -= 1;
        this.#cluster.world.after(disk.options.maxLatencyMs / 2, crash);
        return;
      }
      hasCrashed = true;
      this.#operator.end(id, power);
    };
    crash();
    return { targets: [id], undo: () => this.#cluster.start(id), evidence };
  }

  #powerLoss(): Effect {
    const names = this.#names().filter((id) => this.#cluster.at(id).node !== undefined);
    for (const id of names) this.#operator.end(id, true);
    return { targets: names, undo: () => names.forEach((id) => this.#cluster.start(id)) };
  }

  #load({ id, node }: SimulatedHost, fault: BusyFault): Effect {
    if (node === undefined) return nothing(`${id} is down`);
    const { incarnation } = node;
    const dice = new RandomSource(() => incarnation.random());
    incarnation.beginLoad({ iterationMs: fault.iterationMs, untilMs: this.#endOf(fault), dice });
    return { targets: [id], undo: () => {} };
  }

  #pause({ id, node, timeline }: SimulatedHost, fault: PauseFault): Effect {
    if (node === undefined) return nothing(`${id} is down`);
    const { world, sometimes } = this.#cluster;
    const untilMs = this.#endOf(fault);
    node.incarnation.pause(untilMs, fault.asleep === true);
    if (fault.asleep === true) this.#cutWhileAsleep(id, fault.forMs);
    timeline.life(world.now, 'paused');
    if (untilMs > world.now && node.incarnation.stalledUntil >= untilMs)
      sometimes.met('processPaused');
    const undo = (): void => {
      if (!node.incarnation.over) timeline.life(world.now, 'up');
    };
    return { targets: [id], undo };
  }

  /**
   * Cuts the links of a sleeping machine until a little after it wakes, since TCP retransmits only
   * after a delay.
   */
  #cutWhileAsleep(id: string, forMs: number): void {
    const { network, world } = this.#cluster;
    const links = this.#linksOf(id);
    for (const [from, to] of links) network.cut(from, to);
    world.after(forMs + AFTER_WAKING_MS, () => {
      if (this.#isOver) return;
      for (const [from, to] of links) network.heal(from, to);
    });
  }

  #disk(
    { id, disk, timeline }: SimulatedHost,
    how: Extract<Fault, { type: 'disk' }>['how'],
  ): Effect {
    const { world } = this.#cluster;
    disk.set(how);
    timeline.disk(world.now, SHOWN_AS[how.type]);
    const undo = (): void => {
      disk.set(undefined);
      timeline.disk(world.now, 'ok');
    };
    const evidence = rising('it hit no access to the disk', () => disk.hits);
    return { targets: [id], undo, evidence };
  }
}

const SHOWN_AS: Readonly<Record<Extract<Fault, { type: 'disk' }>['how']['type'], NodeDisk>> = {
  slow: 'slow',
  stuck: 'stuck',
  error: 'failing',
  full: 'full',
};
