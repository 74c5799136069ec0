/** Injects faults into the processes of a Holdfast cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { unreachable } from '../../src/base/index.ts';
import { LEADER } from '../faults/fault.ts';
import type {
  AddressFault,
  CrashFault,
  DirectedLink,
  Fault,
  NodeTarget,
  PartitionFault,
  PauseFault,
  SimulatedFault,
} from '../faults/fault.ts';
import type { DiskFaults } from './disk-faults.ts';
import type { Injector, Later } from './fault-schedule.ts';
import type { FullMemory } from './full-memory.ts';
import type { ProcessSupervisor } from './process-supervisor.ts';
import type { NodeAccess } from './node-access.ts';
import type { Observer } from './observer.ts';
import type { Operator } from './operator.ts';
import { nothing, type OperatorEffect } from './operator-effect.ts';
import type { ProcessCluster } from './process-cluster.ts';
import type { PeerProxies } from './proxies.ts';
import type { RealClient } from './real-client.ts';

/** A pause shorter than this may block the event loop instead of stopping the process. */
const LONGEST_STALL_MS = 1_000;
/** How long a fault waits for a leader. Most elections take less. */
const ELECTION_MS = 1_000;
const POLL_MS = 20;
const SIMULATED_ONLY = 'only simulated clusters can have it';
const ONE_RELEASE = 'all processes run the same release';

export interface InjectorParts {
  readonly cluster: ProcessCluster;
  readonly access: NodeAccess;
  readonly proxies: PeerProxies;
  readonly clients: readonly RealClient[];
  readonly observer: Observer;
  readonly supervisor: ProcessSupervisor;
  readonly operator: Operator;
  readonly diskFaults: DiskFaults;
  readonly memory: FullMemory;
  readonly now: () => number;
}

export class FaultInjector implements Injector {
  readonly #parts: InjectorParts;

  constructor(parts: InjectorParts) {
    this.#parts = parts;
  }

  inject(fault: Fault, later: Later): OperatorEffect | Promise<OperatorEffect> {
    const { operator, proxies, memory } = this.#parts;
    switch (fault.type) {
      case 'partition':
        if (fault.shape !== 'leader') return this.#partition(fault, later);
        return this.#onceLed(() => this.#partition(fault, later));
      case 'weather':
        return proxies.beginNoise(fault, operator.initialMembers);
      case 'slowLink':
        return proxies.beginSlowLink(fault);
      case 'powerLoss':
        return this.#powerLoss();
      case 'clientPause':
        return this.#onClient(fault.client, (client) => ({ undo: client.stall(fault.forMs) }));
      case 'clientCut':
        return this.#onClient(fault.client, (client) => client.cut(fault.how));
      case 'transfer':
        return this.#onceLed(() => operator.transfer(fault.to));
      case 'fullMemory':
        return memory.fill();
      case 'reinstall':
        return this.#onceLed(() => operator.reinstall(fault.node));
      case 'raiseLevel':
        return nothing(ONE_RELEASE);
      case 'settings':
      case 'apply':
      case 'backup':
      case 'copy':
      case 'certificate':
      case 'dns':
      case 'frozenOwner':
      case 'holderPause':
      case 'move':
      case 'clockLeap':
        return nothing(SIMULATED_ONLY);
      case 'upgrade':
      case 'crash':
      case 'busy':
      case 'pause':
      case 'clockRate':
      case 'clockJump':
      case 'damage':
      case 'wipe':
      case 'membership':
      case 'disk':
      case 'oldDisk':
      case 'address':
        return this.#onNode(fault);
      default:
        return unreachable(fault);
    }
  }

  #onNode(
    fault: Exclude<Extract<Fault, { node: NodeTarget }>, SimulatedFault>,
  ): OperatorEffect | Promise<OperatorEffect> {
    const { operator, cluster, observer, diskFaults, now } = this.#parts;
    const id = fault.node === LEADER ? this.#leaderOrOther(fault) : fault.node;
    if (id === undefined) return nothing('no node runs');
    if (fault.type === 'address') return this.#move(id, fault);
    if (!cluster.isRunning(id)) return nothing(`${id} is down`);
    switch (fault.type) {
      case 'crash':
        return this.#crash(id, fault);
      case 'pause':
        return this.#pause(id, fault);
      case 'busy':
        cluster.send(id, { type: 'beginLoad', iterationMs: fault.iterationMs, forMs: fault.forMs });
        return { targets: [id], undo: () => cluster.send(id, { type: 'endLoad' }) };
      case 'clockRate': {
        const { rate } = fault;
        cluster.send(id, { type: 'clockRate', rate });
        const undo = (): void => cluster.send(id, { type: 'clockRate', rate: 1 });
        return { targets: [id], undo };
      }
      case 'clockJump':
        cluster.send(id, { type: 'clockJump', byMs: fault.byMs });
        return { targets: [id] };
      case 'damage':
        return operator.damage(id, fault.how, fault.where);
      case 'wipe':
        return operator.wipe(id);
      case 'membership':
        return operator.changeMembership(fault, id);
      case 'disk':
        return diskFaults.begin(id, fault.how, observer, now);
      case 'oldDisk':
        return operator.useOldDisk(id);
      case 'upgrade':
        return nothing(ONE_RELEASE);
      default:
        return unreachable(fault);
    }
  }

  /** Runs a fault that needs a leader, after waiting briefly in case an election is in progress. */
  async #onceLed(carryOut: () => OperatorEffect): Promise<OperatorEffect> {
    const { observer, now } = this.#parts;
    const deadline = now() + ELECTION_MS;
    while (observer.leader() === undefined && now() < deadline) await sleep(POLL_MS);
    const fromMs = now();
    // Mutate the effect rather than copy it: the operator fills in the same object later.
    return Object.assign(carryOut(), { fromMs });
  }

  /** Returns the leader, or any running node if there is no leader. */
  #leaderOrOther({ atMs }: Fault): string | undefined {
    const { observer, operator, cluster } = this.#parts;
    const running = operator.initialMembers.filter((id) => cluster.isRunning(id));
    return observer.leader()?.id ?? running[atMs % running.length];
  }

  async #crash(id: string, fault: CrashFault): Promise<OperatorEffect> {
    const { power, whilePending, forMs } = fault;
    const { supervisor, diskFaults, observer, now } = this.#parts;
    let fromMs = now();
    const kill = (): Promise<void> => {
      fromMs = now();
      return supervisor.kill(id, power);
    };
    const undo = (): void => supervisor.start(id);
    if (!whilePending) {
      await kill();
      return { targets: [id], fromMs, undo };
    }
    // Half of these crashes interrupt the sync, after the bytes were written; the rest interrupt
    // the write.
    const isPending = await diskFaults.whilePending(id, forMs % 2 === 0, kill);
    if (isPending) observer.sometimes.met('crashedWhilePending');
    return {
      targets: [id],
      fromMs,
      undo,
      fault: { ...fault, whilePending: isPending },
    };
  }

  /**
   * Restarts a node at a new address. Any number of nodes may move at once, since each starts with
   * a list of the current addresses: of any two nodes, the one started last knows where the other
   * is.
   */
  async #move(id: string, { isNew, peers }: AddressFault): Promise<OperatorEffect> {
    const { supervisor, cluster, proxies, clients, observer, access } = this.#parts;
    if (!isNew || peers !== 'today') return nothing(SIMULATED_ONLY);
    const joining = supervisor.slots.find((slot) => slot.isInitialMember && slot.isJoining);
    if (joining !== undefined) return nothing(`${joining.id} has no peer list`);
    const from = cluster.endpoint(id);
    await supervisor.whileDown(id, () => cluster.move(id));
    const to = cluster.endpoint(id);
    if (to === from) return nothing('its files are being changed');
    proxies.moved(id, to);
    for (const client of clients) client.moved(from, to);
    for (const other of cluster.ids) {
      cluster.send(other, { type: 'routes', routes: proxies.routesOf(other) });
    }
    access.addressesChanged();
    const isOnItsWay = (other: string): boolean => {
      const reported = observer.address(other);
      return other !== id && reported !== undefined && reported !== cluster.endpoint(other);
    };
    if (cluster.ids.some(isOnItsWay)) observer.sometimes.met('movedTogether');
    return { targets: [id], undo: () => supervisor.start(id), note: `from ${from} to ${to}` };
  }

  async #powerLoss(): Promise<OperatorEffect> {
    const { supervisor, operator, cluster } = this.#parts;
    const running = operator.initialMembers.filter((id) => cluster.isRunning(id));
    await Promise.all(running.map((id) => supervisor.kill(id, true)));
    const undo = (): void => running.forEach((id) => supervisor.start(id));
    return { targets: running, undo, note: 'killed: what the system caches is kept' };
  }

  async #pause(id: string, { forMs, asleep }: PauseFault): Promise<OperatorEffect> {
    const { supervisor, cluster } = this.#parts;
    // Every other short pause blocks the event loop, so that both kinds occur.
    if (forMs < LONGEST_STALL_MS && forMs % 2 === 0) {
      cluster.send(id, { type: 'stall', forMs });
      return { targets: [id], undo: () => undefined, note: 'its event loop is blocked' };
    }
    if (asleep === true) cluster.send(id, { type: 'fallAsleep' });
    await supervisor.pause(id);
    const note = asleep === true ? 'SIGSTOP, and its monotonic clock stands still' : 'SIGSTOP';
    return { targets: [id], undo: () => void supervisor.endPause(id), note };
  }

  #onClient(
    number: number,
    what: (client: RealClient) => Pick<OperatorEffect, 'undo' | 'evidence'>,
  ): OperatorEffect {
    const client = this.#parts.clients[number];
    if (client === undefined) return nothing(`there is no client ${number}`);
    return { targets: [`client-${number}`], ...what(client) };
  }

  #partition(fault: PartitionFault, later: Later): OperatorEffect {
    const { proxies } = this.#parts;
    const links = fault.shape === 'leader' ? this.#linksOfLeader() : fault.links;
    if (links.length === 0) return nothing('there is no leader');
    return proxies.part(links, fault.flapMs, later);
  }

  #linksOfLeader(): DirectedLink[] {
    const { observer, operator } = this.#parts;
    const leader = observer.leader()?.id;
    if (leader === undefined) return [];
    const others = operator.initialMembers.filter((id) => id !== leader);
    return others.flatMap((id): DirectedLink[] => [
      [leader, id],
      [id, leader],
    ]);
  }
}
