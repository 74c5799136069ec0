/** The contract between a node and the part of a state machine that runs only on the leader. */
import type { HoldfastError } from '../../base/index.ts';

/** What a leader knows about its cluster in addition to the applied state. */
export interface ClusterView {
  /**
   * Whether a majority of the voters is connected, and every connected node was started with the
   * same `proposedConfiguration`.
   */
  readonly isAgreed: boolean;
  /** The cluster version ("level") that applies to commands proposed now. */
  readonly level: number;
  /** The memory that the state uses, divided by its limit. It is 0 or absent without a limit. */
  readonly stateShare?: number;
  /** The memory that the smallest member has for the state; see `StateMachine.memory`. */
  readonly memoryLimit?: { readonly heapBytes: number; readonly totalBytes: number } | undefined;
  /**
   * The machines of `StateMachine.machines` that may be activated now, each with the highest
   * version that every member has. It is empty while no activation is allowed.
   */
  readonly machines?: ReadonlyMap<string, number>;
  /**
   * `missing` has the voters that do not respond, or have lost their data. `needed` has the others,
   * if the loss of one more would cost the majority.
   */
  readonly voters?: { readonly missing: readonly string[]; readonly needed: readonly string[] };
}

/**
 * State and tasks that exist only on the leader. They are not replicated, and start empty in each
 * term that the node leads. The registry keeps its session leases here.
 */
export interface LeaderSide {
  /**
   * Returns the commands that must enter the log before all others of this term, if there are any.
   * The node calls it as soon as it leads. Some committed entries may not be applied yet, so `due`
   * has to check again.
   */
  opening?(cluster: ClusterView): Uint8Array | readonly Uint8Array[] | undefined;
  /** The node calls it when it leads and has applied all entries of earlier terms. */
  elected(time: number): void;
  /** The node calls it when it no longer leads. It must clear all state. */
  deposed(): void;
  /** Whether `query` may be called before `elected`, while these commands are not applied yet. */
  servesEarly?(unapplied: readonly Uint8Array[]): boolean;
  /** Serves a request. A majority has confirmed the leadership since the request arrived. */
  query(request: Uint8Array, time: number): Uint8Array;
  /**
   * Decides whether a client's command may enter the log while the state has `left` of its `limit`
   * bytes free. Returns by how many bytes the command may grow the state, or undefined to reject it
   * with `state-full`. It must return 0 for commands that free memory. By default all are accepted.
   */
  growthWithin?(command: Uint8Array, left: number, limit: number): number | undefined;
  /** Returns an error if a client's command must not enter the log. By default all may enter. */
  reject?(command: Uint8Array): HoldfastError | undefined;
  /** Returns a command that the node should propose at this cluster time, or undefined. */
  due(time: number, cluster: ClusterView): Uint8Array | undefined;
  /**
   * The cluster time by which the node must call `due`, to within one tick; Infinity if there is no
   * such deadline. By default the node calls `due` several times a second.
   */
  readonly nextDueAt?: number;
}
