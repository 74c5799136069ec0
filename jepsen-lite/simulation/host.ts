/** A node of a simulated cluster: its disk, clock and settings stay when its process ends. */
import type { NodeSettings } from '../../src/node/index.ts';
import type { Membership, NodeId } from '../../src/raft/index.ts';
import type { AddressFault } from '../faults/fault.ts';
import type { Acknowledgements } from './acknowledgements.ts';
import type { CertificateFile } from './certificates.ts';
import type { SimulatedDisk } from './disk.ts';
import type { Clock } from './process-clock.ts';
import type { NetworkObserver } from './network.ts';
import type { SimulatedNode } from './node.ts';
import type { MachineObserver } from './observed-machine.ts';
import type { StoreObserver } from './observed-store.ts';
import type { Timeline } from './timeline.ts';

/** The parts of a cluster that are still needed after a host has left it. */
export interface LeftCluster {
  readonly clusterId: string;
  readonly acknowledgements: Acknowledgements;
}

/** The state of a node that outlasts its processes. */
export interface SimulatedHost {
  readonly id: NodeId;
  readonly address: string;
  readonly number: number;
  readonly disk: SimulatedDisk;
  readonly clock: Clock;
  /** The normal rate of its clock. */
  readonly clockRate: number;
  readonly timeline: Timeline;
  node: SimulatedNode | undefined;
  /**
   * With an empty disk, an initial member bootstraps the cluster with the other initial members.
   * Any other node waits to join.
   */
  isInitialMember: boolean;
  /** Whether its machine has power, even if the process is down. */
  isPowered: boolean;
  /** The highest cluster level that its release supports. */
  newestLevel: number;
  /** Whether it keeps the cluster at its level until an operator raises that. */
  holdsLevel: boolean;
  /** Identity of the store that was last opened here. */
  storeId: string;
  /** How many disks it has lost. */
  disksLost: number;
  /** The membership that was last seen active here. */
  membership: Membership | undefined;
  /** Its latest appended memberships, some of which may not last until the next `recordNodes`. */
  readonly memberships: Membership[];
  /** Log index of the last of them. */
  membershipIndex: number;
  /** Whether nothing was written, applied or decided since the last `recordNodes`. */
  isStill: boolean;
  wasLeader: boolean;
  /**
   * `fails`: its process lacks memory for the next command. `failed`: that command has failed, and
   * the node has to stop.
   */
  applying: 'well' | 'fails' | 'failed';
  /** Log index of the snapshot that was last opened. */
  readingSnapshot: number;
  /** Settings that differ from the configuration. */
  settings: Partial<NodeSettings>;
  /** The address at which its peers find it; clients still use `address`. */
  peerAddress: string;
  /** Undefined if the cluster needs no certificates. */
  readonly certificate: CertificateFile | undefined;
  /** The list of initial members that it is started with. */
  peers: AddressFault['peers'];
  /** The cluster that the host has left for this one. */
  left: LeftCluster | undefined;
  /** The observers of its present process. */
  observed: HostObservers | undefined;
  /** Replaces the observers of its cluster. */
  observers: HostObservers | undefined;
}

/** The checks that observe a node. */
export interface HostObservers {
  readonly store: StoreObserver;
  readonly machine: MachineObserver;
  readonly network: NetworkObserver;
}
