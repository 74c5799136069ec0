/**
 * The complete record of a run, on simulated clusters or on real processes. A `RunRecord` is plain
 * JSON, and the report is made from it alone.
 *
 * All times are in milliseconds since the run began, on the clock of the history (whose calls and
 * returns are in nanoseconds). In a simulation this is virtual time.
 */
import type { Verdict } from '../checkers/verdict.ts';
import type { Fault } from '../faults/fault.ts';
import type { Operation } from '../history/operation.ts';
import type { TimeUnit } from '../history/unit.ts';

export const RUN_RECORD_VERSION = 1;

/**
 * A time series in which each value holds until the next entry; sorted by time, without repeated
 * values.
 */
export type Changes<T> = readonly (readonly [atMs: number, value: T])[];

/**
 * A phase of a run:
 * - `safety`: faults occur, and no result may be wrong.
 * - `liveness`: a quorum is healed, all other failures are permanent, and that quorum has to make
 *   progress.
 * - `convergence`: everything is healed, and every replica has to reach the same state.
 * - `snapshots`: on real processes, nodes start from snapshots while clients keep working, and
 *   every replica has to reach the same state again.
 */
export interface Phase {
  readonly name: 'setup' | 'safety' | 'liveness' | 'convergence' | 'snapshots' | 'finish';
  readonly fromMs: number;
  readonly toMs: number;
}

/** A fault as it was injected. */
export interface InjectedFault {
  /**
   * The fault as it was drawn; its `atMs` counts from the beginning of the faults, not of the run.
   */
  readonly fault: Fault;
  /**
   * The nodes it hit, with `leader` resolved; for a client `client-0`. Empty if it was not
   * injected, or had no observed effect.
   */
  readonly targets: readonly string[];
  readonly fromMs: number;
  /** When it was undone; equal to `fromMs` for faults that take no time. */
  readonly toMs: number;
  /** An explanation of the effect, such as `not carried out: no leader` or `no effect: ...`. */
  readonly note?: string;
}

export type NodeLife = 'up' | 'down' | 'paused';
/** `outside`: the node is not a member, because it was removed or has not joined yet. */
export type NodeRole = 'follower' | 'preCandidate' | 'candidate' | 'leader' | 'learner' | 'outside';
/** `damaged`: the node found damage in its store. */
export type NodeDisk = 'ok' | 'slow' | 'stuck' | 'failing' | 'full' | 'damaged' | 'wiped';

/**
 * The history of one node. The counters may be thinned: within some milliseconds only the last
 * change is kept. While the node is down, its values stay the same.
 */
export interface NodeTimeline {
  readonly node: string;
  readonly life: Changes<NodeLife>;
  readonly role: Changes<NodeRole>;
  readonly disk: Changes<NodeDisk>;
  readonly term: Changes<number>;
  readonly commit: Changes<number>;
  readonly applied: Changes<number>;
  /** Last index in its log. */
  readonly lastIndex?: Changes<number>;
  /** Index of its snapshot. */
  readonly snapshot?: Changes<number>;
}

/**
 * How a hold ended. `overtaken`: another process reported the lock as its own meanwhile. `died`:
 * the holder's process ended. `held`: it lasted to the end of the run.
 */
export type HoldEnd = 'released' | 'expired' | 'broken' | 'overtaken' | 'died' | 'held';

/** One hold of a lock, from its grant to its release or loss. */
export interface LockHold {
  readonly lock: string;
  /** The client or node, named as in the `targets` of faults. */
  readonly holder: string;
  readonly token?: number;
  /** The holder's session, from its opening to its end. Known in simulations only. */
  readonly session?: {
    readonly id: number;
    readonly ttlMs: number;
    readonly fromMs: number;
    readonly toMs: number;
  };
  readonly fromMs: number;
  readonly toMs: number;
  readonly end: HoldEnd;
  /** When a holder that was overtaken reported the end of its hold. */
  readonly actedUntilMs?: number;
}

/** A message between nodes. */
export interface Message {
  readonly from: string;
  readonly to: string;
  /** The transport's name for it: `append`, `vote`, ... */
  readonly type: string;
  readonly sentMs: number;
  /** When the message arrived; null if it never did. */
  readonly receivedMs: number | null;
  /** Its contents in short: `term 3, 41..44 after 40`. */
  readonly text?: string;
}

/** A bounded sample of the messages. */
export interface MessageSample {
  /** The number of messages in the whole run. */
  readonly sent: number;
  /** The sampled messages, sorted by the time they were sent. */
  readonly kept: readonly Message[];
  /** Which messages were kept: `all from 12.0 s to 14.5 s, every 20th elsewhere`. */
  readonly choice: string;
}

/** A node replaced its state by a snapshot. */
export interface Restore {
  readonly node: string;
  /** The log index of the snapshot. */
  readonly index: number;
  readonly atMs: number;
}

/** Stands between the names of the workloads that share a run. */
export const NAME_SEPARATOR = '+';

/** Marks a text as being about one of the workloads that share a run. */
export function ofWorkload(name: string, text: string): string {
  return `workload ${name}: ${text}`;
}

/** The verdict of one checker. */
export interface CheckResult {
  readonly checker: string;
  readonly promise: string;
  readonly verdict: Verdict;
  /** The processes whose operations were checked; absent if all were. */
  readonly processes?: readonly number[];
}

/** The reason why a run failed; the first one that was found. */
export interface Violation {
  /**
   * The kind of violation: the name of a checker, or of a check that runs at every event
   * (`election-safety`, `log-matching`, ...), `liveness`, `convergence` or `determinism`. A shrunk
   * run must fail the same check.
   */
  readonly check: string;
  /** The contradiction, in one sentence. */
  readonly message: string;
  readonly atMs: number;
  /** Nodes that are involved in the contradiction. */
  readonly nodes: readonly string[];
  /** Operations that are involved, as positions in the history. */
  readonly operations: readonly number[];
  /** Details of the differences found and their causes, as far as they could be determined. */
  readonly explanations?: readonly Explanation[];
}

/** A sentence about a violation, and its details. */
export interface Explanation {
  readonly text: string;
  readonly details: readonly string[];
  /**
   * If this explanation is a cause, when it took effect. The violation is often found much later.
   */
  readonly atMs?: number | undefined;
}

/** The whole run. The harness limits the length of every list. */
export interface RunRecord {
  readonly version: typeof RUN_RECORD_VERSION;
  /** How the run was made. `recorded` means that another program wrote its history. */
  readonly harness: 'simulation' | 'real' | 'recorded';
  /** The seed of a simulation; with real processes, the seed of the schedule. */
  readonly seed: number;
  /** For a shrunk run, the seed of the original. Shrinking may have changed `seed`. */
  readonly shrunkFrom?: number;
  readonly workload: { readonly name: string; readonly promise: string };
  /**
   * Values that the seed drew or the caller chose, by name: sizes, timeouts, probabilities, store.
   */
  readonly configuration: Readonly<Record<string, unknown>>;
  /** The command that repeats this run; with real processes, the repetition is only similar. */
  readonly replay: string;
  readonly phases: readonly Phase[];
  /** The injected faults, sorted by `fromMs`. */
  readonly faults: readonly InjectedFault[];
  /** The clients' operations, sorted by call time. */
  readonly history: readonly Operation[];
  /**
   * The number of successful writes, if the harness can count them better than the history shows.
   */
  readonly writes?: number;
  /** In a run of several workloads, those without a successful call in the phase `safety`. */
  readonly untestedWorkloads?: readonly string[];
  readonly nodes: readonly NodeTimeline[];
  /** The holds of locks, sorted by `fromMs`; absent if the harness cannot see them. */
  readonly holds?: readonly LockHold[];
  /** Set if a real timer or real I/O woke the holder of a lock in a simulation. */
  readonly holderUsedRealTime?: boolean;
  readonly messages: MessageSample;
  /**
   * Coverage counters: how often each situation of interest occurred. A count of 0 shows what was
   * not tested.
   */
  readonly sometimes: Readonly<Record<string, number>>;
  readonly results: readonly CheckResult[];
  /** The first violation found. Absent if the run passed, or reached no verdict (see `results`). */
  readonly violation?: Violation;
  /** The kinds of faults that this run could have; all if absent. */
  readonly possibleFaults?: readonly Fault['type'][];
  /** What this harness or configuration does not test, one sentence for each. */
  readonly notTested: readonly string[];
  /** A hash of every delivery, write and apply; null with real processes. */
  readonly traceHash: string | null;
  /** Duration of the run on its own clock. */
  readonly durationMs: number;
  /** The duration of the run in real time. */
  readonly wallMs: number;
  /**
   * The time unit of a recorded history. With `tick`, each millisecond of this record stands for
   * one tick.
   */
  readonly timeUnit?: TimeUnit;
  /** The initial value of the registers, if they had one. */
  readonly initial?: unknown;
}
