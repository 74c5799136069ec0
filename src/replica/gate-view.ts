/** What a process shows to the gate in `src/backups/gate.ts`, and what it gets back. */
import type { HoldfastError } from '../base/index.ts';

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
  /** Whether it is one of two voters with ephemeral stores, and so has every committed entry. */
  readonly isHalf: boolean;
  /** Whether discovery has ever listed it, or it has `advertise`. Its store must work, too. */
  readonly isEligible: boolean;
  readonly mayCreate: boolean;
  /** Whether the options let it give up data without a person. */
  readonly mayRecover: boolean;
  /** After this long, a closed port has no disk that may return. Undefined: never. */
  readonly returnMs: number | undefined;
  readonly peers: Peers;
}

/** What the addresses from discovery and from the highest record have responded. */
export interface Peers {
  /** The cluster that has a leader, or soon will. `unknown`: they have had too little time. */
  readonly running: 'own' | 'other' | 'unknown' | 'none';
  readonly survivors: readonly Survivor[];
  /** Whether discovery lists an address that does not respond, or only ports that are closed. */
  readonly missing: 'silent' | 'closed' | undefined;
  /** Whether the rule for replicas without a storage would let this one begin now. */
  readonly agree: boolean;
}

interface Survivor {
  readonly log: LogPosition;
  /** Whether it comes before this process in a recovery. */
  readonly isAhead: boolean;
  /** Whether its options leave a recovery to a person. */
  readonly isManual: boolean;
}

/** The facts of a process whose peers do not matter: a leader, or the holder on one machine. */
export const WITHOUT_PEERS: Omit<GateView, 'node' | 'log'> = {
  isHalf: false,
  isEligible: true,
  mayCreate: true,
  mayRecover: false,
  returnMs: undefined,
  peers: { running: 'none', survivors: [], missing: undefined, agree: true },
};

/** The storage has later data than the log. */
export interface Yield {
  readonly type: 'yield';
  /** The cluster that has them. */
  readonly successor: string;
  /** Whether the log may have writes that those lack, so that it must be saved first. */
  readonly saves: boolean;
  /** Whether the store is emptied then. Otherwise the process ends, and a person decides. */
  readonly discards: boolean;
  /** Whether a person has given the log up, so that one which cannot be replayed may go too. */
  readonly isReverted: boolean;
}

export type Verdict =
  /** Go on with the own cluster, or begin a new one with the newest data. */
  | { readonly type: 'resume' | 'begin' }
  /** Become the only voter, in this term or a later one. */
  | { readonly type: 'continue'; readonly term: number }
  | Yield
  | { readonly type: 'fail'; readonly error: HoldfastError };

/** A process whose nodes serve only after the gate. Fixed peers have none, and never yield. */
export interface GatedHost {
  /** Stands for the cluster that it begins, until that has an id: a replica's id, or a path. */
  readonly name: string;
  /** Where a new replica can find its cluster. */
  readonly addresses: () => readonly string[];
  readonly isEphemeral: boolean;
  readonly mayRecover: () => boolean;
  /** Called when its node leads, and must stop. The node is sealed already. */
  readonly dismissed: (verdict: Verdict) => void;
}
