/** The input and output of one measurement of three nodes in one process. */
import type { LoadResult } from '../load/closed-loop.ts';

/**
 * `counter`: a state machine that counts commands of 8 bytes. `registry`: the registry's state
 * machine, with puts of 256 B. Both call the leader's node directly. `embedded`: `put` of an
 * embedded node's registry, including sessions, and sockets between the nodes.
 */
export type InProcessKind = 'counter' | 'registry' | 'embedded';

/**
 * Nodes that keep a map of keys, see `machines.ts`. The last two are calls of a network client: to
 * a state machine beside the registry, and to the registry itself.
 */
export type MachineKind =
  | 'typed map'
  | 'raw map'
  | 'registry put'
  | 'client command'
  | 'client put';

export interface InProcessSpec {
  readonly kind: InProcessKind | MachineKind;
  /** Only for a `MachineKind`: the nodes keep their data in SQLite. */
  readonly isDurable?: boolean;
  readonly clients: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
}

/** Starts one operation of a client, and calls back when it has ended. */
export type Operate = (sequence: number, done: (failed: boolean) => void) => void;

export interface Nodes {
  readonly operate: Operate;
  readonly stop: () => Promise<void>;
}

export interface InProcessResult extends LoadResult {
  /** CPU time of the process for one operation, in us, including garbage collection. */
  readonly micros: number;
}

/** The output of `digest-cost.ts`. */
export interface DigestCost extends Pick<InProcessResult, 'micros'> {
  /** How much longer a command takes with digests than without. */
  readonly digestPercent: number;
}
