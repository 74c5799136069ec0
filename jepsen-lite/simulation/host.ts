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
  /** Whether the node holds back the cluster level until an operator raises it. */
  holdsLevel: boolean;
  /** Identity of the store that was last opened here. */
  storeId: string;
  /** How many disks it has lost. */
  disksLost: number;
  /** The membership that was last seen active here. */
  membership: Membership | undefined;
  /**
   * The last few memberships appended to its log. Some may be replaced before `recordNodes` sees
   * them.
   */
  readonly memberships: Membership[];
  /** The log index of the newest entry of `memberships`. */
  membershipIndex: number;
  /**
   * Whether the node has had no write, applied entry or leader change since the last `recordNodes`.
   */
  isStill: boolean;
  wasLeader: boolean;
  /**
   * The state of an `apply` fault. `fails`: the next command will run out of memory. `failed`: it
   * did, and the node has to stop.
   */
  applying: 'well' | 'fails' | 'failed';
  /** Log index of the snapshot that was last opened. */
  readingSnapshot: number;
  /** Settings that differ from the configuration. */
  settings: Partial<NodeSettings>;
  /** The address at which its peers find it; clients still use `address`. */
  peerAddress: string;
  /** The node's certificate; undefined if the cluster uses none. */
  readonly certificate: CertificateFile | undefined;
  /** The list of initial members that it is started with. */
  peers: AddressFault['peers'];
  /** The cluster that the host has left for this one. */
  left: LeftCluster | undefined;
  /** The observers of its present process. */
  observed: HostObservers | undefined;
  /** If set, these observers are used instead of the cluster's at the node's next start. */
  observers: HostObservers | undefined;
}

/** The checks that observe a node. */
export interface HostObservers {
  readonly store: StoreObserver;
  readonly machine: MachineObserver;
  readonly network: NetworkObserver;
}
