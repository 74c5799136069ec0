/**
 * The types of faults, for simulation and real processes alike: what is hit, when, and for how
 * long. All faults of a run are drawn before it begins, so that a failing run can be repeated with
 * fewer faults.
 */

/** The id of a node, or `LEADER`. */
export type NodeTarget = string;
/** Stands for the leader of the latest term at the moment the fault begins. */
export const LEADER: NodeTarget = 'leader';

/** The messages from the first node to the second. */
export type DirectedLink = readonly [from: string, to: string];

/** How a partition divides the cluster; `links` lists the links that it cuts. */
export type PartitionShape =
  /** Two nodes cannot reach each other. */
  | 'pair'
  /** One node is isolated. */
  | 'one'
  /** The cluster is split into two halves. */
  | 'halves'
  /** Every node reaches a majority, and no two nodes reach the same one. */
  | 'majorityRing'
  /** The cluster is split in two, but one node reaches both sides. */
  | 'bridge'
  /** Messages from one node to another are lost; the other direction works. */
  | 'oneWay'
  /** The leader is isolated. */
  | 'leader';

interface Timed {
  /** The start of the fault, in milliseconds after the run's fault phase begins. */
  readonly atMs: number;
  /** Its duration; 0 for faults that happen at once. */
  readonly forMs: number;
}

/** Messages between nodes are dropped silently. For the shape `leader`, `links` is empty. */
export interface PartitionFault extends Timed {
  readonly type: 'partition';
  readonly shape: PartitionShape;
  readonly links: readonly DirectedLink[];
  /** The links alternate between cut and healed at this interval; 0: cut all the time. */
  readonly flapMs: number;
}

/** Every link between nodes is unreliable. Probabilities are per message. */
export interface WeatherFault extends Timed {
  readonly type: 'weather';
  readonly loss: number;
  readonly duplicate: number;
  /** The longest additional delay; messages can overtake each other. */
  readonly delayMs: number;
  /** The probability that a bit of the frame is flipped. */
  readonly corrupt: number;
  /** A message that would be lost breaks its connection instead. */
  readonly isOverTcp?: true;
}

/** One direction of one link is slow; messages keep their order. */
export interface SlowLinkFault extends Timed {
  readonly type: 'slowLink';
  readonly from: string;
  readonly to: string;
  readonly delayMs: number;
  /**
   * The link's bandwidth. If absent: unlimited in simulated clusters, and 100 on real processes.
   */
  readonly bytesPerMs?: number | undefined;
}

/** The lookups of all nodes and clients are slow, or fail. */
export interface DnsFault extends Timed {
  readonly type: 'dns';
  /** How long each lookup takes. */
  readonly delayMs: number;
  /** Whether it then fails, as when no name server responds. */
  readonly fails: boolean;
}

/** The process dies, and is restarted after `forMs`. */
export interface CrashFault extends Timed {
  readonly type: 'crash';
  readonly node: NodeTarget;
  /** Whether the crash waits briefly until the node's disk has an unfinished write. */
  readonly whilePending: boolean;
  /**
   * Whether the machine loses power too: unsynced writes are lost, and peers do not see their
   * connections close.
   */
  readonly power: boolean;
  /** Set on real processes, which are only killed: unsynced writes stay. */
  readonly isKill?: true;
}

/** All machines lose power at once. */
export interface PowerLossFault extends Timed {
  readonly type: 'powerLoss';
  /** Set on real processes, which are only killed: unsynced writes stay. */
  readonly isKill?: true;
}

/** The process is paused (SIGSTOP, a blocked event loop) and then continues. */
export interface PauseFault extends Timed {
  readonly type: 'pause';
  readonly node: NodeTarget;
  /**
   * The whole machine sleeps, like a laptop: its monotonic clock stops too, as on Linux, and only
   * its uptime counts the time.
   */
  readonly asleep?: boolean | undefined;
}

/** The node's program makes each iteration of the event loop take about `iterationMs`. */
export interface BusyFault extends Timed {
  readonly type: 'busy';
  readonly node: NodeTarget;
  readonly iterationMs: number;
}

/** A client's event loop is blocked. */
export interface ClientPauseFault extends Timed {
  readonly type: 'clientPause';
  /** The number of the client, from 0. */
  readonly client: number;
  /** Whether the whole machine sleeps, so that its monotonic clock stops too. */
  readonly asleep?: boolean | undefined;
}

/**
 * The event loop of a client that holds a lock is blocked: now, or else during the next hold. The
 * client goes on `forMs` after its session has expired and the lock's delay has passed.
 */
export interface HolderPauseFault extends Timed {
  readonly type: 'holderPause';
  /**
   * Whether the pause begins at one of the holder's next awaits, each with the same probability.
   * Otherwise it begins at a random time, which favours the longest await.
   */
  readonly atAwait?: boolean | undefined;
  /** Whether the client goes on earlier, during one of the first awaits of the next holder. */
  readonly overlaps?: boolean | undefined;
}

/** A client's connections break, or receive nothing for `forMs`. */
export interface ClientCutFault extends Timed {
  readonly type: 'clientCut';
  readonly client: number;
  /**
   * `reset` breaks a connection at once, `frame` in the middle of a frame, and `corrupt` after a
   * flipped bit. With `silence`, nothing arrives for `forMs`.
   */
  readonly how: 'reset' | 'frame' | 'corrupt' | 'silence';
}

/** A clock runs faster or slower than the others. */
export interface ClockRateFault extends Timed {
  readonly type: 'clockRate';
  readonly node: NodeTarget;
  /** The clock's speed relative to true time; 1 is correct. */
  readonly rate: number;
}

/** A clock jumps ahead, as after a machine was suspended. */
export interface ClockJumpFault extends Timed {
  readonly type: 'clockJump';
  readonly node: NodeTarget;
  readonly byMs: number;
}

/**
 * One clock of a machine jumps ahead alone, and back after `forMs`: the uptime, as in a container
 * that sees its host's uptime, or the wall clock, as when it is set by hand. It must do no harm.
 */
export interface ClockLeapFault extends Timed {
  readonly type: 'clockLeap';
  /** A node, or the number of a client, counted from 0. */
  readonly machine: NodeTarget | number;
  readonly clock: 'uptime' | 'wall';
  readonly byMs: number;
}

/** A disk is slow, stuck or full, or fails writes. Data that is already stored stays intact. */
export interface DiskFault extends Timed {
  readonly type: 'disk';
  readonly node: NodeTarget;
  readonly how:
    | { readonly type: 'slow'; readonly latencyMs: number }
    /** No disk operation completes until the fault ends. */
    | { readonly type: 'stuck' }
    /** Writes fail; `written` says whether the data reached the disk anyway. */
    | { readonly type: 'error'; readonly written: boolean }
    | { readonly type: 'full' };
}

/**
 * Stored data is damaged. This happens only while a majority of good copies is left. The node
 * notices when it reads the data, or after `forMs` at the latest, and is reinstalled.
 */
export interface DamageFault extends Timed {
  readonly type: 'damage';
  readonly node: NodeTarget;
  /**
   * `misdirected`: the next write of entries overwrites other data. `journal`: the node restarts
   * without the store's journal, as when only the database file was kept.
   */
  readonly how: 'bitFlip' | 'misdirected' | 'journal';
  /** The position among all stored bytes, from 0 to below 1. */
  readonly where: number;
}

/**
 * The node loses its disk, and restarts with an empty one after `forMs`. This happens only while a
 * majority of good copies is left.
 */
export interface WipeFault extends Timed {
  readonly type: 'wipe';
  readonly node: NodeTarget;
}

/**
 * The node's disk is copied, and after `forMs` the node restarts with the copy in place of the
 * disk. This happens only while a majority of good copies is left, and in cases that a cluster
 * cannot notice.
 */
export interface OldDiskFault extends Timed {
  readonly type: 'oldDisk';
  readonly node: NodeTarget;
}

/** A change of membership, undone after `forMs`. */
export interface MembershipFault extends Timed {
  readonly type: 'membership';
  readonly node: NodeTarget;
  /** `remove` also wipes the node's disk; `join` adds a new node as a learner. */
  readonly how: 'demote' | 'remove' | 'join';
}

/**
 * A host leaves the neighbouring cluster without a membership change, and joins this one with an
 * empty disk; after `forMs` it is removed.
 */
export interface MoveFault extends Timed {
  readonly type: 'move';
  readonly node: string;
}

/**
 * The node's disk is copied, and a second process runs on the copy as the same node for `forMs`.
 */
export interface CopyFault extends Timed {
  readonly type: 'copy';
  readonly node: NodeTarget;
}

/**
 * The node's process freezes. After `forMs` another process starts on its disk, and then the first
 * one resumes.
 */
export interface FrozenOwnerFault extends Timed {
  readonly type: 'frozenOwner';
  readonly node: NodeTarget;
}

/**
 * The node ends, and is restarted after `forMs` with settings that differ from those of the other
 * nodes.
 */
export interface SettingsFault extends Timed {
  readonly type: 'settings';
  readonly node: NodeTarget;
  readonly settings: {
    readonly electionTimeoutMs: number;
    readonly heartbeatMs: number;
    readonly tickMs: number;
  };
}

/**
 * The next command that the node applies fails there for lack of memory. The node has to stop, and
 * is restarted.
 */
export interface ApplyFault extends Timed {
  readonly type: 'apply';
  readonly node: NodeTarget;
}

/**
 * A client fills the nodes' memory budget for the state, and keeps writing. After `forMs` it
 * deletes what it wrote.
 */
export interface FullMemoryFault extends Timed {
  readonly type: 'fullMemory';
  /** In a simulation, the id of a node whose program takes most of its heap meanwhile. */
  readonly heapOf?: string;
}

/** A backup is taken from the node. The last backup is restored when the run is over. */
export interface BackupFault extends Timed {
  readonly type: 'backup';
  readonly node: NodeTarget;
}

/** An operator reinstalls the node, after removing it from the cluster. */
export interface ReinstallFault extends Timed {
  readonly type: 'reinstall';
  readonly node: NodeTarget;
}

/** The node ends, and is restarted after `forMs` with another peer list. */
export interface AddressFault extends Timed {
  readonly type: 'address';
  readonly node: NodeTarget;
  /** Whether the node also moves to a new address. */
  readonly isNew: boolean;
  /**
   * The node's new peer list: the initial members at their current addresses (`today`), at their
   * original addresses (`first`), or empty (`none`).
   */
  readonly peers: 'today' | 'first' | 'none';
}

/** The running node gets a new certificate, issued for its own name. */
export interface CertificateFault extends Timed {
  readonly type: 'certificate';
  readonly node: NodeTarget;
}

/** Leadership is transferred. */
export interface TransferFault extends Timed {
  readonly type: 'transfer';
  readonly to: string;
}

/**
 * The node ends, and is restarted after `forMs` as a release that supports other cluster levels.
 */
export interface UpgradeFault extends Timed {
  readonly type: 'upgrade';
  readonly node: NodeTarget;
  /** The highest cluster level that this release supports. */
  readonly newestLevel: number;
  /** The node keeps the cluster at its level until an operator raises it. */
  readonly holdsLevel: boolean;
  /** Whether the machine loses power when the node stops, so that unsynced writes are lost. */
  readonly power: boolean;
}

/** An operator requests the highest cluster level that the members support. */
export interface RaiseLevelFault extends Timed {
  readonly type: 'raiseLevel';
}

/** Faults that only simulated clusters support. */
export type SimulatedFault =
  | MoveFault
  | CopyFault
  | FrozenOwnerFault
  | HolderPauseFault
  | SettingsFault
  | ApplyFault
  | BackupFault
  | ReinstallFault
  | CertificateFault
  | DnsFault
  | ClockLeapFault;

export type Fault =
  | PartitionFault
  | WeatherFault
  | SlowLinkFault
  | CrashFault
  | PowerLossFault
  | PauseFault
  | BusyFault
  | ClientPauseFault
  | ClientCutFault
  | ClockRateFault
  | ClockJumpFault
  | DiskFault
  | DamageFault
  | WipeFault
  | OldDiskFault
  | MembershipFault
  | SimulatedFault
  | FullMemoryFault
  | AddressFault
  | TransferFault
  | UpgradeFault
  | RaiseLevelFault;
