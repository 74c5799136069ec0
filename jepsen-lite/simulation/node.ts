/** One process of a node in a simulated cluster: the real node, with a simulated environment. */
import type { EtcdNode } from '../../src/gateways/etcd/index.ts';
import { LeadershipFeed } from '../../src/embed/leadership-feed.ts';
import type { Leaderships } from '../../src/embed/leaderships.ts';
import type { LogStore } from '../../src/log-store/index.ts';
import { createNode, defaultSettings } from '../../src/node/index.ts';
import type { CreatedNode, NodeOptions, NodeSettings, RaftNode } from '../../src/node/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import type { StateBudget } from '../../src/transport/index.ts';
import { CLUSTER_NAME } from './application.ts';
import type { Application, OpenClientChannel, Service } from './application.ts';
import type { CertificateFile } from './certificates.ts';
import type { SimulatedProcess } from './process-clock.ts';
import type { NetworkObserver, SimulatedNetwork } from './network.ts';
import { runProgram, type NodeProgram } from './node-program.ts';
import { ObservedMachine, observedNotes } from './observed-machine.ts';
import type { MachineObserver } from './observed-machine.ts';
import { SimulatedTransport } from './transport.ts';
import type { World } from './world.ts';

export interface NodeParts {
  readonly id: NodeId;
  readonly address: string;
  /** The highest cluster level that its release supports. */
  readonly newestLevel: number;
  readonly holdsLevel: boolean;
  /** The initial members; empty to join a cluster. */
  readonly peers: ReadonlyMap<NodeId, string>;
  /** The options for automatic membership; present only for an auto-joining replica. */
  readonly replica?: Pick<NodeOptions, 'autopilot' | 'joins'>;
  /** The node's certificate; undefined if the cluster uses none. */
  readonly certificate: CertificateFile | undefined;
  readonly world: World;
  readonly incarnation: SimulatedProcess;
  readonly network: SimulatedNetwork;
  readonly store: LogStore;
  readonly settings: Partial<NodeSettings>;
  readonly application: Application;
  readonly program?: NodeProgram | undefined;
  /** Its memory budget for the state; unlimited if absent. */
  readonly stateBudget?: StateBudget | undefined;
  readonly logBudget?: NodeOptions['logBudget'];
  readonly machine: MachineObserver;
  /** Observes the messages that it sends. */
  readonly traffic: NetworkObserver;
  /** Wraps the node to observe its proposals; clients are served by the returned node. */
  readonly watching: (node: RaftNode) => RaftNode;
  /** Called when the node should end, and restart with an empty store. */
  readonly restartEmpty: () => void;
  /** Called when the node learns of another leader, or loses its leader. */
  readonly leaderChanged: () => void;
  /** Called if the node could not start, or has stopped by itself. */
  readonly failed: (error: unknown) => void;
}

export class SimulatedNode {
  readonly id: NodeId;
  readonly address: string;
  readonly incarnation: SimulatedProcess;
  readonly raft: RaftNode;
  readonly briefStatus: CreatedNode['briefStatus'];
  readonly application: Application;
  isStarted = false;
  /** The term that it leads, and its lease. */
  led: Parameters<Leaderships['changed']> = [undefined];
  /** The callbacks of the program that runs in this node's process, if any. */
  onLeadership: Leaderships['changed'] | undefined = undefined;
  onEnd: ((isMachineOff: boolean) => void) | undefined = undefined;
  readonly #transport: SimulatedTransport;
  readonly #service: Service | undefined;
  readonly #terms: LeadershipFeed;

  constructor(parts: NodeParts) {
    const { id, address, incarnation, network, application } = parts;
    this.id = id;
    this.address = address;
    this.incarnation = incarnation;
    this.application = application;
    this.#terms = new LeadershipFeed(id);
    this.#transport = new SimulatedTransport(network, incarnation, id, address);
    this.#transport.certificate = parts.certificate;
    this.#transport.observer = parts.traffic;
    const node = this.#createNode(parts);
    this.briefStatus = () => node.briefStatus();
    this.raft = parts.watching(node);
    this.#service = application.serve?.(this.raft, incarnation, parts.restartEmpty);
    if (parts.program !== undefined) runProgram(parts.program, this, this.#terms, parts.world);
    parts.world.wakeFully();
    void this.#start(node, parts.failed);
  }

  /** Undefined if the node serves no registry, so that clients call the Raft node directly. */
  get openChannel(): OpenClientChannel | undefined {
    return this.#service?.openChannel;
  }

  /** Opens a channel for the client of a service in this node's process. */
  readonly openOwn: Service['openOwn'] = (events) => this.#service?.openOwn(events);

  /** Ends the channels of a node that has stopped, and whose process lives on. */
  closeChannels(): void {
    this.#service?.close();
  }

  /** Undefined if the node serves no registry, so that clients call the Raft node directly. */
  get etcd(): EtcdNode | undefined {
    return this.#service?.etcd;
  }

  #createNode(parts: NodeParts): CreatedNode {
    const { id, address, peers, incarnation, store, application, newestLevel } = parts;
    const notes = application.notes?.(incarnation);
    return createNode({
      id,
      clusterName: CLUSTER_NAME,
      address,
      peers,
      ...parts.replica,
      downtime: parts.replica && application.downtime,
      service: parts.replica && application.upgrades,
      store,
      transport: this.#transport,
      stateMachine: new ObservedMachine(application, parts.machine, newestLevel),
      mayAwaitSnapshot: application.mayAwaitSnapshot === true,
      shedding: application.shedding,
      notes: notes && observedNotes(notes, parts.machine),
      newestLevel,
      holdLevel: parts.holdsLevel,
      stateBudget: parts.stateBudget,
      logBudget: parts.logBudget,
      environment: incarnation,
      settings: { ...defaultSettings, ...parts.settings },
      onApplied: () => this.#service?.applied(),
      isObserved: () => this.#service?.isObserved() ?? true,
      onLeaderChanged: () => {
        parts.leaderChanged();
        this.#service?.leaderChanged();
      },
      onLeadership: (...led) => {
        this.led = led;
        this.#terms.changed(led[0]);
        this.onLeadership?.(...led);
      },
      onFatal: parts.failed,
    });
  }

  async #start(node: RaftNode, failed: NodeParts['failed']): Promise<void> {
    try {
      await node.start();
      this.isStarted = true;
    } catch (error) {
      failed(error);
    }
  }

  /** Reinstalls the node. Returns undefined if the application does not support that. */
  reinstall(timeoutMs: number): Promise<void> | undefined {
    return this.#service?.reinstall(timeoutMs);
  }

  /** Notifies the transport that the node's certificate was renewed. */
  renewed(): void {
    this.#transport.renewed();
  }

  /** Whether the node has an open connection for sending to this peer. */
  isConnectedTo(id: NodeId): boolean {
    return this.#transport.isConnectedTo(id);
  }

  /** Gives up its network address to another process. Clients stay connected. */
  leaveNetwork(): void {
    this.#transport.end(true);
  }

  /** Stops the node while its process keeps running. */
  async stop(): Promise<void> {
    await this.raft.stop();
    this.#service?.end();
  }

  /** Ends the process. With `silently`, its peers are not notified. */
  end(silently: boolean): void {
    this.incarnation.end();
    this.onEnd?.(silently);
    this.#service?.end();
    this.#transport.end(silently);
  }
}
