/** What a process shows to the gate in `src/backups/gate.ts`, and what it gets back. */
import type { HoldfastError } from '../base/index.ts';
import type { Seal } from '../raft/index.ts';

/** The end of a log. A spare has its cluster, and the index 0. */
export interface LogPosition {
  readonly clusterId: string;
  readonly term: number;
  readonly index: number;
}

export interface GateView {
  /**
   * - `none`: it belongs to no cluster.
   * - `closed`: its store has data, and no node has started on it yet.
   * - `sealed`: it leads, but accepts no write yet, as after a restart or an undone stop.
   * - `stopping`: it leads, and is about to save its last backup.
   */
  readonly node: 'none' | 'closed' | 'leaderless' | 'sealed' | 'serving' | 'stopping';
  readonly log: LogPosition | undefined;
  /** Where the log ended when the stop of all sealed it. Later leaders add no client's write. */
  readonly sealedIndex?: number | undefined;
  /** What the log, or the data directory of one machine, says of a final backup. */
  readonly seal?: Seal | undefined;
  /** Whether discovery has ever listed it, or it has `advertise`, or `holdfast init` asks it. */
  readonly isEligible: boolean;
  /** The command by which a person lets it begin a cluster that may lack acknowledged writes. */
  readonly consent: 'init' | 'revert' | undefined;
  readonly peers: Peers;
}

/** What the addresses from discovery and from the highest record have responded. */
export interface Peers {
  /** The cluster that has a leader, or soon will. `unknown`: they have had too little time. */
  readonly running: 'own' | 'other' | 'unknown' | 'none';
  /** The logs of the other replicas that have a cluster. */
  readonly survivors: readonly LogPosition[];
  /** Whether all listed replicas have responded for a while that they have no cluster. */
  readonly agree: boolean;
  /** Whether another of them is due to begin the cluster on an unused storage. */
  readonly defers?: boolean;
}

/** The facts of a process whose peers do not matter: a leader, or the holder on one machine. */
export const WITHOUT_PEERS: Omit<GateView, 'node' | 'log'> = {
  isEligible: true,
  consent: undefined,
  peers: { running: 'none', survivors: [], agree: true },
};

/** Why the gate has not decided yet. */
export interface GateWait {
  /** For the log; '' if the wait is about the peers. */
  readonly text: string;
  /** The command that would end the wait. */
  readonly needs: GateView['consent'];
  /** Whether it waits for a service, which may have data beyond the backups. */
  readonly isOwned: boolean;
}

/** The storage has later data than the log. */
export interface Yield {
  readonly type: 'yield';
  /** The cluster that has them; '' if it has ended, and the next one has not begun. */
  readonly successor: string;
  /** Whether the log may have writes that those lack, so that it must be saved first. */
  readonly saves: boolean;
  /** Whether the store is emptied then. Otherwise the process ends, and a person decides. */
  readonly discards: boolean;
  /** Whether a person has given the log up, so that one which cannot be replayed may go too. */
  readonly isReverted: boolean;
}

export type Verdict =
  /** Go on with the own cluster, or begin a new one with the newest backup. */
  | { readonly type: 'resume' | 'begin' }
  | Yield
  | { readonly type: 'fail'; readonly error: HoldfastError };

/** A process whose nodes serve only after the gate. Fixed peers have none, and never yield. */
export interface GatedHost {
  /** Stands for the cluster that it begins, until that has an id: a replica's id, or a path. */
  readonly name: string;
  /** Where a new replica can find its cluster. */
  readonly addresses: () => readonly string[];
  /** Whether it is a release command, whose disk ends with it. */
  readonly isEphemeral: boolean;
  /** Called when its node leads, and must stop. The node is sealed already. */
  readonly dismissed: (verdict: Verdict) => void;
}
