/** The contract between a node and the state machine that it replicates. */
import type { HoldfastError, StateEntry } from '../../base/index.ts';

export interface ApplyContext {
  /** Log index of the command; grows, with gaps. */
  readonly index: number;
  readonly term: number;
  /** Cluster time in ms: the only clock a state machine may use. Never goes back. */
  readonly time: number;
  /**
   * The version of the state machine in force: see `StateMachine.version`. It is the same on every
   * replica that applies this command.
   */
  readonly version?: number;
  /** Only for machines that have `StateMachine.skippedEntries`. */
  readonly parts?: EntryParts;
}

/** Lets an operator skip one part of an entry, such as one command of a batch. */
export interface EntryParts {
  /**
   * To be called whenever work on a part begins or resumes. 0 is the entry's own command; other
   * names are numbers, or up to 32 digits and lowercase letters. Returns a token if the part is to
   * be skipped: the machine then leaves it out, and adds the token to `skippedEntries`.
   */
  begin(part: number | string): string | undefined;
}

/** A committed command, and where it stands. */
export interface AppliedCommand {
  readonly command: Uint8Array;
  readonly context: ApplyContext;
}

/** What a state machine is told when it writes or reads a snapshot. */
export interface SnapshotContext {
  /**
   * The version of the state machine in force at this snapshot. Nodes that know no later version
   * must be able to read it.
   */
  readonly version: number;
}

/** State machines that one state machine contains, by name, each with its version. */
export interface InnerMachines {
  /** The newest versions that this code has. */
  readonly known: ReadonlyMap<string, number>;
  /** The versions that the state has in force. */
  readonly inForce: ReadonlyMap<string, number>;
  /** Machines that the state has had, and never has again. */
  readonly dropped: ReadonlySet<string>;
}

/** What a leader knows of its cluster beyond the applied state. */
export interface ClusterView {
  /** Every connected node was started with the same `proposedConfiguration`. */
  readonly isAgreed: boolean;
  /** The level that holds for commands proposed now. */
  readonly level: number;
  /** Memory that the state takes, divided by its limit; 0 or absent without a limit. */
  readonly stateShare?: number;
  /** The memory that the smallest member has for the state; see `StateMachine.memory`. */
  readonly memoryLimit?: { readonly heapBytes: number; readonly totalBytes: number } | undefined;
  /**
   * The machines of `StateMachine.machines` that may come in force now, each in the highest version
   * that every member has. Empty while something speaks against it.
   */
  readonly machines?: ReadonlyMap<string, number>;
}

/**
 * State that a leader keeps beside the replicated state. It is volatile, empty on every other node,
 * and begins anew with each leadership. The registry keeps its session leases here.
 */
export interface LeaderSide {
  /**
   * Returns the command or the commands that must precede all others of this leadership, if there
   * are any. It is called when the leadership begins. Committed entries may still be unapplied
   * then, so `due` has to check again. Absent: no such command.
   */
  opening?(cluster: ClusterView): Uint8Array | readonly Uint8Array[] | undefined;
  /** This node leads and has applied everything that was committed before. */
  elected(time: number): void;
  /** This node no longer leads: forget everything. */
  deposed(): void;
  /** Called only after a majority has confirmed the leadership since the request arrived. */
  query(request: Uint8Array, time: number): Uint8Array;
  /**
   * Whether a client's command may enter the log when `left` bytes of `limit` are left for the
   * state. Returns by how many bytes it may let the state grow, or undefined to refuse it with
   * `state-full`. Commands that free memory must return 0. Absent: nothing is refused.
   */
  growthWithin?(command: Uint8Array, left: number, limit: number): number | undefined;
  /** Returns an error if a client's command must not enter the log. Absent: all may. */
  reject?(command: Uint8Array): HoldfastError | undefined;
  /** Returns a command to propose now because something is due at `time`, or undefined. */
  due(time: number, cluster: ClusterView): Uint8Array | undefined;
  /**
   * The time at which `due` has to be called at the latest, within a tick; Infinity for none.
   * Absent: it is called several times a second.
   */
  readonly nextDueAt?: number;
}

/**
 * A deterministic state machine. Every replica applies the same commands in the same order, so
 * `apply` may use nothing but the state, the command and the context: no clock, no randomness, no
 * I/O, no iteration order that depends on memory.
 *
 * Refuse a command with a result of your own. An exception refuses it, too: the caller gets
 * `invalid-command`, the entry counts as applied on every replica, and the node continues. So throw
 * before you change anything.
 *
 * Two kinds of exceptions stop the node, which applies the entry again after a restart. The first
 * says that the process lacks memory, stack or a system call: other replicas may not lack it. The
 * second is a `HoldfastError` `internal`, for machines that have found a fault in their own
 * replica.
 */
export interface StateMachine {
  /**
   * The newest version of its rules that this code knows, a whole number from 1 on. Raise it with
   * every change of what `apply` does, and keep the old rules for `context.version`s below. The
   * cluster goes over to a version, at one place of its log, once all members know it. Absent: 1.
   */
  readonly version?: number | undefined;
  /**
   * For machines that contain others, which have versions of their own and are put in force by
   * commands. The leader learns from `ClusterView` which ones all members have. Absent: none.
   */
  readonly machines?: InnerMachines | undefined;
  /**
   * Applies one command and returns its result, at once. A command that gets no bytes as its result
   * is answered with `invalid-command`, though the state may have changed. Return new bytes each
   * time: they are not copied before the caller gets them. Do not change those of the command: they
   * are in the log.
   */
  apply(command: Uint8Array, context: ApplyContext): Uint8Array;
  /**
   * Like `apply`, but for commands whose result nobody waits for, as on most followers. For
   * machines that need time to make a result. Absent: `apply` is used.
   */
  applyUnanswered?(command: Uint8Array, context: ApplyContext): void;
  /**
   * Like `apply`, for machines with commands that take long: a node does nothing else while `apply`
   * runs. Returns the result, or an iterator that does the rest of the work. Each call of `next`
   * does a small part, and the last one returns the result. The node does other things in between,
   * but it does not query the machine, take a snapshot or apply another command until the iterator
   * is done. It gives the iterator up when it stops, or when `restore` replaces the state. Unless
   * the result `isNeeded`, it may be empty. Absent: `apply` and `applyUnanswered` are used.
   */
  applyInSteps?(
    command: Uint8Array,
    context: ApplyContext,
    isNeeded: boolean,
  ): Uint8Array | Iterator<unknown, Uint8Array, undefined>;
  /**
   * Applies several commands that follow each other, for machines to which that costs less, such as
   * those that keep their state in a database. Returns a result for each, or an error that refuses
   * it. The state and the results must be those of `apply` for one command after another, since
   * each node divides its log differently. If it throws, nothing may have changed: the node then
   * calls `apply` for each command. Absent: `apply` is used.
   */
  applyBatch?(commands: readonly AppliedCommand[]): readonly (Uint8Array | Error)[];
  /**
   * Returns the commands that one command joins, for machines whose clients send several as one, so
   * that metrics and diagnostics know each of them; undefined for any other command. Absent: no
   * command joins others.
   */
  joinedIn?(command: Uint8Array): readonly Uint8Array[] | undefined;
  /**
   * Returns a command as its client sent it, for servers that write something in front of it, so
   * that diagnostics show the same bytes everywhere. Absent: it is as it was sent.
   */
  sentAs?(command: Uint8Array): Uint8Array;
  /**
   * Called with commands that are applied next, for machines that can prepare for several at once,
   * as by reading what they change into the processor's cache. It must not change the state, and
   * may be left out.
   */
  readAhead?(commands: readonly Uint8Array[]): void;
  /**
   * The tokens of all that was skipped by the option `skipEntries`, for machines that keep them in
   * their state. Such a machine skips by itself, with `context.parts`, and has no `applyBatch`.
   * Absent: the node skips whole entries, and only its log records that.
   */
  readonly skippedEntries?: readonly string[];
  /**
   * True while the state may be wrong, and a replay of the log by other code may correct it. The
   * node then puts off its snapshots for ten intervals, to keep that log. As the leader it hands
   * over to a voter whose state is not suspect. Absent: false.
   */
  readonly isSuspect?: boolean;
  /**
   * Grows with each change of permissions. The node saves a snapshot soon after one, so that it can
   * authorize clients after a restart without a leader. Absent: 0.
   */
  readonly permissionsRevision?: number;
  /** Answers a read from the present state. The caller gets what it throws. */
  query(request: Uint8Array): Uint8Array;
  /**
   * Called in place of `query` where it is present, for answers that take long: the node does
   * nothing else while `query` runs. It must take what it needs from the state before its first
   * `await`, since commands change the state afterwards.
   */
  queryAsync?(request: Uint8Array): Promise<Uint8Array>;
  /**
   * Takes a snapshot of the present state. Its chunks are read later, while `apply` continues, and
   * must still show the state at this moment. The same state gives the same bytes on every replica.
   * Chunks have at most 1 MiB; larger ones are divided. The state machine may overwrite a chunk
   * once the next one is requested. An empty chunk is not stored: it is a pause in long work, in
   * which the node does other things.
   */
  snapshot(context?: SnapshotContext): AsyncIterable<Uint8Array>;
  /**
   * Returns the entries of the present state, so that a comparison can name those in which replicas
   * differ. They are read later, while `apply` continues, and must still show the state at this
   * moment. Absent: a comparison only says which replicas differ.
   */
  entriesToCompare?(): Iterable<StateEntry>;
  /**
   * The approximate size of a snapshot taken now. It must follow from the state alone, and is read
   * after each entry. Snapshots of a large state are taken more rarely, since writing them costs
   * more. Absent: 0.
   */
  readonly snapshotBytes?: number | undefined;
  /**
   * The approximate memory that the state takes: in the heap of JavaScript, and the values, which
   * may lie outside of it. Absent: nothing limits the state.
   */
  readonly memory?: { readonly heapBytes: number; readonly valueBytes: number } | undefined;
  /**
   * Called several times a second, on every replica, while little of the memory for the state is
   * left. It may remove a part of what no result depends on any more, and must return soon.
   */
  freeMemory?(): void;
  /** Replaces the whole state. If it rejects, the state is undefined and the node stops. */
  restore(chunks: AsyncIterable<Uint8Array>, context?: SnapshotContext): Promise<void>;
  /**
   * Settings that must be the same on every replica because `apply` depends on them, one
   * `name=value` a line. Nodes with different texts refuse each other and name the lines that
   * differ. Absent: there are none.
   */
  readonly configuration?: string | undefined;
  /**
   * For machines whose settings are decided by commands in the log: the settings this node was
   * started with, in lines like those of `configuration`. Founding nodes need the same. Later a
   * node follows the log, and `configuration` is compared only with nodes that do not have this
   * text. Absent: `configuration` is always compared.
   */
  readonly proposedConfiguration?: string | undefined;
  /**
   * From the next command on, the rules and formats of this level of the cluster hold (see
   * `LEVELS`). Called at the same place of the log on every replica; and again after a start or a
   * restore, when the machine may be at that level already. Absent: nothing in the machine depends
   * on the level.
   */
  levelRaised?(level: number, context: ApplyContext): void;
  /**
   * Makes the first state of a new cluster from the snapshot that every founding node was given.
   * The cluster begins at this log index, which no earlier cluster from the same snapshot has
   * reached. Must return the same bytes on all of them. Absent: the snapshot is used unchanged.
   */
  beginAt?(index: number, snapshot: AsyncIterable<Uint8Array>): Promise<AsyncIterable<Uint8Array>>;
  /** Only for machines that keep state on the leader. */
  readonly leaderSide?: LeaderSide | undefined;
}
