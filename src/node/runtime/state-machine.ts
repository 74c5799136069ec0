/** The contract between a node and the state machine that it replicates. */
import type { StateEntry } from '../../base/index.ts';
import type { LeaderSide } from './leader-side.ts';

/**
 * The four methods that every replicated state machine has. They take and return bytes. Most
 * programs use `defineStateMachine` and the option `machines` instead, and implement none of them.
 *
 * `apply` must be deterministic, because every replica applies the same commands in the same order
 * and must reach the same state. It may use only the state, the command and the context: no clock,
 * no randomness, no other I/O, and no iteration order that depends on memory.
 *
 * The state may live in a database. A node saves a snapshot before its first command, and begins
 * every later start with `restore`, unless the machine has `appliedIndex`.
 *
 * To reject a command, return a result that says so, or throw before you change anything. After an
 * exception the caller gets `invalid-command`, the entry counts as applied on every replica, and
 * the node continues.
 *
 * Two kinds of exceptions stop the node instead, and it applies the entry again after a restart:
 * - The process ran out of memory or stack, a system call failed, or SQLite failed for a reason
 *   other than the statement and the data. Other replicas may succeed.
 * - The machine found its own state broken, and threw a `HoldfastError` with the code `internal`.
 */
export interface BasicStateMachine {
  /**
   * Applies one committed command, synchronously, and returns its result. If it returns anything
   * but bytes, the caller gets `invalid-command`, although the state may have changed.
   *
   * Return new bytes each time, because the node passes them on without a copy. Do not modify
   * `command`, because the log holds the same bytes.
   */
  apply(command: Uint8Array, context: ApplyContext): Uint8Array;
  /** Serves a read from the current state. An exception is passed to the caller. */
  query(request: Uint8Array): Uint8Array;
  /**
   * Takes a point-in-time snapshot. Commands wait for its first chunk. The node reads the others
   * while it applies more commands, and they must still show the state at the time of this call.
   * The same state must give the same bytes on every replica.
   *
   * The node splits chunks above 1 MiB. The machine may overwrite a chunk once the next one is
   * requested. An empty chunk is not stored: yield one during long work to let the node run.
   */
  snapshot(context?: SnapshotContext): AsyncIterable<Uint8Array>;
  /** Replaces the whole state by a snapshot. If it rejects, the node stops. */
  restore(chunks: AsyncIterable<Uint8Array>, context?: SnapshotContext): Promise<void>;
}

/**
 * A `BasicStateMachine` with its extensions. Every member of an extension is optional, so a node
 * also accepts a machine that has only the four basic methods.
 */
export interface StateMachine
  extends
    BasicStateMachine,
    MachineVersioning,
    MachinePerformance,
    MachineMemory,
    MachineRepair,
    MachineServerHooks {
  /**
   * For a state in a database: returns the last `context.index` that `apply` or `restore` has
   * saved, or 0 if the database is empty. A start then neither restores nor applies what the
   * database has.
   *
   * Save the index in the same transaction as each change. A `restore` that needs several
   * transactions must save 0 in the first, and its index in the last. Any exception of `apply`
   * stops the node of such a machine, so reject a command by its result.
   */
  appliedIndex?(): number;
}

/** An optional part of `StateMachine`: keeps replicas equal when their code or settings differ. */
export interface MachineVersioning {
  /**
   * The newest version of `apply` that this code implements: a whole number, 1 by default. Raise it
   * with every change of what `apply` does, and keep the old behaviour for a lower
   * `context.version`. Once all members have a version, the cluster activates it at one log index.
   */
  readonly version?: number | undefined;
  /**
   * Settings that `apply` depends on, one `name=value` a line. They must be the same on every
   * replica, so nodes with different texts reject each other and report the lines that differ.
   */
  readonly configuration?: string | undefined;
}

/** An optional part of `StateMachine`: variants of `apply` and `query` for heavy work. */
export interface MachinePerformance {
  /**
   * Replaces `apply` when no caller waits for the result, as on most followers. It must change the
   * state in the same way, but saves the work of encoding a result.
   */
  applyUnanswered?(command: Uint8Array, context: ApplyContext): void;
  /**
   * Replaces `apply` and `applyUnanswered`, so that a slow command does not block the node. Returns
   * the result, or an iterator: each call of `next` does a small part of the work, and the last one
   * returns the result. The result may be empty if `isNeeded` is false.
   *
   * The node does other work between the steps, but it does not query the machine, take a snapshot
   * or apply another command until the iterator is done. It abandons the iterator when it stops, or
   * when `restore` replaces the state.
   */
  applyInSteps?(
    command: Uint8Array,
    context: ApplyContext,
    isNeeded: boolean,
  ): Uint8Array | Iterator<unknown, Uint8Array, undefined>;
  /**
   * Applies consecutive commands together, for example in one database transaction. Returns for
   * each command its result, or an error that rejects it.
   *
   * The state and the results must equal those of calling `apply` for each command, because each
   * node forms different batches. If it throws, it must have changed nothing: the node then calls
   * `apply` for each command.
   */
  applyBatch?(commands: readonly AppliedCommand[]): readonly (Uint8Array | Error)[];
  /**
   * Receives up to 64 commands before they are applied, so that the machine can prefetch their data
   * into the processor's cache. It must not change the state. The node may skip this call.
   */
  readAhead?(commands: readonly Uint8Array[]): void;
  /**
   * Replaces `query`, so that a slow read does not block the node. It must take all that it needs
   * from the state before its first `await`, because commands change the state after that.
   */
  queryAsync?(request: Uint8Array): Promise<Uint8Array>;
}

/** An optional part of `StateMachine`: reports the size of the state, and frees memory. */
export interface MachineMemory {
  /**
   * The approximate size of a snapshot taken now; 0 by default. The node takes snapshots of a large
   * state less often, because they cost more. It reads this after each entry, and the value must
   * depend only on the state.
   */
  readonly snapshotBytes?: number | undefined;
  /**
   * The approximate memory that the state uses: in the JavaScript heap, and for values, which may
   * be stored outside of the heap. Without it the node does not limit the size of the state.
   */
  readonly memory?: { readonly heapBytes: number; readonly valueBytes: number } | undefined;
  /**
   * Every replica calls this several times a second while the state is near its memory limit. It
   * may remove data that no result depends on any more, and must return quickly.
   */
  freeMemory?(): void;
}

/** An optional part of `StateMachine`: helps operators to find and repair a wrong state. */
export interface MachineRepair {
  /**
   * Returns the entries of the current state, so that `verify` can name the entries in which
   * replicas differ, and not only the replicas. The node reads them later, while it applies more
   * commands, and they must still show the state at the time of this call.
   */
  entriesToCompare?(): Iterable<StateEntry>;
  /**
   * True while the state may be wrong, and corrected code could repair it by replaying the log. To
   * keep that log, the node postpones its next snapshot for ten snapshot intervals. If it leads, it
   * transfers leadership to a voter whose state is not suspect.
   */
  readonly isSuspect?: boolean;
  /**
   * The tokens of everything that the option `skipEntries` has skipped, kept as part of the state.
   * A machine with this property skips parts of entries by itself, using `context.parts`, and must
   * not have `applyBatch`. Without it the node skips whole entries, and only writes a log line.
   */
  readonly skippedEntries?: readonly string[];
}

/**
 * An optional part of `StateMachine`: what the built-in registry needs in order to serve network
 * clients, run sessions and host other machines. Other machines rarely need any of it.
 */
export interface MachineServerHooks {
  /** State and tasks that exist only on the leader, such as session leases. */
  readonly leaderSide?: LeaderSide | undefined;
  /**
   * The machines that this one hosts. Each has its own version, which a command activates.
   * `ClusterView.machines` shows the leader which versions all members have.
   */
  readonly machines?: InnerMachines | undefined;
  /** The last log index at which one of `machines` diverged. The node is not ready meanwhile. */
  readonly divergedAt?: number | undefined;
  /**
   * Returns the commands inside a batch that a client sent as one command, or undefined if the
   * command is no batch. Metrics and diagnostics use it to report each command separately.
   */
  joinedIn?(command: Uint8Array): readonly Uint8Array[] | undefined;
  /** Returns the length of `joinedIn(command)` without making the list; 1 if it is no batch. */
  countJoined?(command: Uint8Array): number;
  /**
   * Returns a command as its client sent it, without the prefix that a server added. Diagnostics
   * use it to show the same bytes on the client and on every node.
   */
  sentAs?(command: Uint8Array): Uint8Array;
  /**
   * A number that grows with each change of permissions; 0 by default. A member of a cluster of
   * several nodes saves a snapshot soon after a change, and before it stops. So after a restart it
   * can authorize clients even without a leader.
   */
  readonly permissionsRevision?: number;
  /**
   * The settings that this node was started with, in the format of `configuration`, for a machine
   * that changes its settings by commands in the log. Nodes that bootstrap a cluster together need
   * the same text. After that the log decides the settings, and the node compares `configuration`
   * only with peers that lack this text.
   */
  readonly proposedConfiguration?: string | undefined;
  /**
   * Announces the cluster version ("level") whose rules and formats apply from the next command on.
   * Every replica calls it at the same log index. A node also calls it after a start or a restore,
   * when the machine may be at that level already.
   */
  levelRaised?(level: number, context: ApplyContext): void;
  /**
   * Converts the snapshot from which a new cluster is bootstrapped into the cluster's first state.
   * The log begins at `index`, which no earlier cluster from the same snapshot has reached. It must
   * return the same bytes on every node. By default the snapshot is used unchanged.
   */
  beginAt?(index: number, snapshot: AsyncIterable<Uint8Array>): Promise<AsyncIterable<Uint8Array>>;
}

/** A command's position in the log. It is the same on every replica. */
export interface ApplyContext {
  /** The log index of the command. Later commands have higher ones, with gaps. */
  readonly index: number;
  readonly term: number;
  /** Cluster time in ms, which never goes back. It is the only clock that a machine may use. */
  readonly time: number;
  /** The active version of the state machine: see `StateMachine.version`. */
  readonly version?: number;
  /**
   * Reports which parts of the entry to skip. Present only for machines that have
   * `StateMachine.skippedEntries`.
   */
  readonly parts?: EntryParts;
}

/** Lets an operator skip one part of an entry, such as one command of a batch. */
export interface EntryParts {
  /**
   * Call it whenever work on a part begins or resumes. Part 0 is the entry's own command. Other
   * parts are named by a number, or by up to 32 digits and lowercase letters. If it returns a
   * token, the machine must skip the part and add the token to `skippedEntries`.
   */
  begin(part: number | string): string | undefined;
}

/** A committed command with its context. */
export interface AppliedCommand {
  readonly command: Uint8Array;
  readonly context: ApplyContext;
}

/** What the node passes to `snapshot` and `restore`. */
export interface SnapshotContext {
  /** The log index of the last entry that the snapshot includes. A node always passes it. */
  readonly index?: number;
  /**
   * The version of the state machine that was active at this snapshot. Nodes whose code has no
   * later version must be able to read the snapshot.
   */
  readonly version: number;
}

/** The machines that a state machine hosts, by name. */
export interface InnerMachines {
  /** The newest version of each machine that this code has, unless its migration has failed. */
  readonly known: ReadonlyMap<string, number>;
  /** The version of each machine that is active in the replicated state. */
  readonly inForce: ReadonlyMap<string, number>;
  /** The machines that were dropped. Their names can never be used again. */
  readonly dropped: ReadonlySet<string>;
  /** The migrations that are running, and with an `error` those that failed in this process. */
  readonly migrations?: ReadonlyMap<string, { readonly version: number; readonly error?: string }>;
  /** How many migrations have failed in this process. A snapshot replaces their entries at once. */
  readonly failedMigrations?: number;
  /** Whether the state of a machine must be migrated for this version. */
  readonly needsMigration?: (name: string, version: number) => boolean;
}
