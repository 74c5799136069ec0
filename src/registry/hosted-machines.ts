/**
 * Users' state machines, hosted inside the registry's state machine. They share its log, sessions,
 * cached results and snapshots. This file is the registry's whole interface to them.
 */
import { byteStringToUtf8, WrongProgramError, type StateEntry } from '../base/index.ts';
import { NONE_ACTIVE } from './active-machines.ts';
import type { HostedJobs } from './hosted-jobs.ts';
import type { HostedState } from './hosted-state.ts';
import type { Caller } from './machine-caller.ts';
import type { ByteString, SessionId } from './schema/basics.ts';
import { JOBS } from './schema/job-types.ts';
import type { ActiveMachines } from './schema/machine-types.ts';
import type { ScheduleRule, TimerHeader, TimerRecord } from './schema/timer-record.ts';
import type { FencingToken, KeyView, TxnOp } from './schema/types.ts';
import { MachineDigests } from './machine-digests.ts';
import type { Steps } from './steps.ts';
import type { MvccStore } from './store/mvcc-store.ts';

/** A change that a machine makes to a key. */
export type KeyChange = Extract<TxnOp, { readonly type: 'put' | 'delete' }>;

/** The context of the command that a machine executes. It is the same on every replica. */
export interface MachineCall {
  /** The command's index: unique among machine commands, and increasing. */
  readonly index: number;
  readonly term: number;
  /** Cluster time in ms. */
  readonly time: number;
  /** The command's date in ms since 1970; see `RegistryState.date`. */
  readonly date: number;
  readonly caller: Caller;
  /** The active version of the machine. */
  readonly version: number;
  /** The cluster's level, which selects the rules by which a command is checked. */
  readonly level: number;
  /** The acting session; 0 for none. */
  readonly session: SessionId;
  /**
   * Reads a key, including changes that machines made earlier in this command; those have revision
   * 0. The record is valid until the call ends.
   */
  find(key: ByteString): KeyView;
  /** Changes a key when the command commits. Throws `RejectedCall` if the change is not allowed. */
  change(change: KeyChange): void;
  /** Throws `RejectedCall` unless a session holds the lock with this token. */
  demand(lock: ByteString, token: FencingToken): void;
  /** Sends this JSON event to the topic's watchers when the command commits. */
  emit(topic: ByteString, event: ByteString): void;
  /**
   * Sets a timer that runs another command of the machine after `ms` of cluster time, at least 1.
   * Returns the timer's id. Throws `RejectedCall` if `maxMachineTimers` is exceeded.
   */
  after(ms: number, body: Uint8Array): ByteString;
  /** Like `after`, but the timer fires at a date, given in ms since 1970. */
  at(date: number, body: Uint8Array): ByteString;
  /** Sets or replaces a timer that repeats. Its id is `scheduleId(name)`. */
  schedule(name: ByteString, rule: ScheduleRule, body: Uint8Array): void;
  /** Cancels a timer. Returns false if it does not exist, or no longer exists. */
  cancel(timer: ByteString): boolean;
  /** Stores an effect that failed permanently. Returns false if there are too many dead letters. */
  addDeadLetter(id: ByteString, letter: TimerRecord): boolean;
  /** Removes a dead letter and returns it; undefined if there is none with this id. */
  takeDeadLetter(id: ByteString): TimerRecord | undefined;
  /** Turns a dead letter back into a timer. */
  restoreTimer(id: ByteString, letter: TimerRecord): void;
}

/** A user's state machine, as the registry sees it. */
export interface HostedMachine extends HostedState {
  /** The newest version that this program knows. */
  readonly version: number;
  /** The number of pending effects, whose handler has not yet succeeded on the leader. */
  readonly effects: number;
  /**
   * The id of the oldest pending effect if this process has no effect handler; otherwise undefined.
   */
  readonly unhandled: string | undefined;
  /** The date of the oldest pending effect, in ms since 1970. */
  readonly oldestEffectDate?: number | undefined;
  /**
   * A 32-bit hash of what the last `run` or `migrate` did. If it is absent, replicas do not check
   * this machine for divergence.
   */
  readonly digest?: number;
  /** The major version of Node.js that runs the machine. */
  readonly runtime?: number;
  /** The state properties that the last restored snapshot had, but this program's machine lacks. */
  readonly unknownProperties?: readonly string[];
  /**
   * Executes a command, and returns bytes that do not change later. The changes stay pending until
   * `commit` or `rollBack`. Further commands may run before that, and see them. Throws to reject
   * the command, and `rollBack` then follows.
   */
  run(body: Uint8Array, call: MachineCall): Uint8Array;
  /** The versions that need a migration. */
  readonly migrations?: readonly number[];
  /** Migrates the state to a later version. It is committed or rolled back like a command. */
  migrate?(from: number, to: number, level: number): Steps<void>;
  /** For the leader: a schedule's first run after the date `after`. Throws if there is none. */
  nextRun?(cron: string, timeZone: string, after: number): number;
  /** Counts a run's effects up to the last pending one. It had at least `known` of them. */
  effectsOf?(run: Caller, known: number): number;
  query(body: Uint8Array): Uint8Array;
  /**
   * Called when the machine is dropped: it discards its state and cancels the work it requested.
   */
  drop(): void;
}

/** Each machine's part of a snapshot, sorted by machine name. */
export type MachineParts = readonly (readonly [ByteString, Iterable<Uint8Array>])[];

/** A migration that this process has begun. It has an `error` once it has failed. */
interface Migration {
  readonly version: number;
  readonly error?: string;
}

/** The versions of machines by their names; see `InnerMachines` of the node. */
export interface HostedVersions {
  readonly migrations?: ReadonlyMap<ByteString, Migration>;
  readonly failedMigrations?: number;
  readonly needsMigration?: (name: ByteString, version: number) => boolean;
  /** The newest version of each machine that this process can use. */
  readonly known: ReadonlyMap<ByteString, number>;
  readonly inForce: ReadonlyMap<ByteString, number>;
  /** The names of dropped machines. They never become active again. */
  readonly dropped: ReadonlySet<ByteString>;
}

/** The size and backlog of one machine on one replica. */
export interface MachineSize {
  readonly name: ByteString;
  readonly bytes: number;
  readonly timers: number;
  readonly effects: number;
  readonly deadLetters: number;
  readonly oldestEffectDate: number | undefined;
  /** The first log index at which this replica differed from the leader's digests. */
  readonly divergedAt: number | undefined;
}

/** Observes machines on this replica, for monitoring. It must not change anything. */
export interface HostedObserver {
  /** A machine has executed a command, or the command was rejected. */
  ran(machine: ByteString, isRejected: boolean): void;
  /** A machine threw while it executed a command, so the command was rejected. */
  threw(machine: ByteString, error: unknown): void;
  /** A timer (below level 4) or a new rule has failed, and is gone without a dead letter. */
  timerLost(machine: ByteString, why: ByteString): void;
  /** The command of a timer was rejected, and the timer was set again. */
  timerPostponed(machine: ByteString, why: ByteString): void;
  deadLetter(machine: ByteString, id: ByteString, header: TimerHeader): void;
  /** A migration begins, or has failed. */
  migrates(machine: ByteString, migration: Migration): void;
  /**
   * On the leader: the machines' date is `ms` ahead of the leader's clock, and does not advance.
   */
  dateIsAhead(ms: number): void;
  /** The machine's results differ from the leader's in some entry; see `MachineDigests`. */
  diverged(message: string): void;
  accepted(machine: ByteString): void;
  /** A snapshot was read that has properties which this program does not know. */
  lacksProperties(machine: ByteString, names: readonly string[]): void;
}

/** The machines of one replica. */
export class HostedMachines {
  /** The machines that this program has. */
  readonly known: ReadonlyMap<ByteString, HostedMachine>;
  /**
   * The snapshot parts of machines that this program lacks. A program that converts a snapshot,
   * such as `holdfast snapshot restore`, copies them without the machines' code.
   */
  readonly carried: ReadonlyMap<ByteString, readonly Uint8Array[]>;
  /** The built-in machine. It has no version, and no status or message names it. */
  readonly jobs: HostedJobs | undefined;
  observer: HostedObserver | undefined;
  /** See `RegistryOptions.queriesUnused`. */
  queriesUnused = false;
  /** The `MachineCall.index` of the last machine command. */
  lastIndex = 0;
  /** The date of the last machine command, from level 4 on. */
  lastDate = 0;
  readonly digests: MachineDigests = new MachineDigests();
  readonly #newest: ReadonlyMap<ByteString, number>;
  #active = NONE_ACTIVE;
  #dropped: ReadonlySet<ByteString> = new Set();
  #migrations = new Map<ByteString, Migration>();
  #failedMigrations = 0;
  #versions: HostedVersions;
  #hasNewer = false;
  /** The active machines that this program has, sorted by name. */
  #used: readonly (readonly [ByteString, HostedMachine])[] = [];

  constructor(
    known: ReadonlyMap<ByteString, HostedMachine> = new Map(),
    jobs?: HostedJobs,
    carried: ReadonlyMap<ByteString, readonly Uint8Array[]> = new Map(),
  ) {
    this.jobs = jobs;
    this.known = known;
    this.carried = carried;
    this.#newest = new Map(Array.from(known, ([name, { version }]) => [name, version]));
    this.#versions = this.#follow();
  }

  /** The active machines, which the log may use. They are the same on every replica. */
  get inForce(): ActiveMachines {
    return this.#active;
  }

  set inForce(active: ActiveMachines) {
    this.#active = active;
    this.#versions = this.#follow();
  }

  /** The names of machines that were dropped: the same on every replica. */
  get dropped(): ReadonlySet<ByteString> {
    return this.#dropped;
  }

  set dropped(names: ReadonlySet<ByteString>) {
    this.#dropped = names;
    this.#versions = this.#follow();
  }

  noteMigration(name: ByteString, migration: Migration): void {
    this.#migrations.set(name, migration);
    if ('error' in migration) this.#failedMigrations++;
    this.#versions = this.#follow();
    this.observer?.migrates(name, migration);
  }

  /** Takes over what belongs to the process from the machines of the state that this replaces. */
  inherit(before: HostedMachines): void {
    this.observer = before.observer;
    this.queriesUnused = before.queriesUnused;
    this.#failedMigrations = before.#failedMigrations;
    this.#migrations = new Map([...before.#migrations].filter(([, one]) => 'error' in one));
    this.#versions = this.#follow();
  }

  #follow(): HostedVersions {
    const { versions } = this.#active;
    const known = new Map(this.#newest);
    const migrations = this.#migrations;
    for (const [name, { version, error }] of migrations) {
      const active = versions.get(name) ?? Infinity;
      if (version <= active) migrations.delete(name);
      else if (error !== undefined) known.set(name, active);
    }
    this.#hasNewer = Array.from(this.#newest).some(
      ([name, own]) => own > (versions.get(name) ?? 0) && !this.#dropped.has(name),
    );
    this.#used = Array.from(this.known)
      .filter(([name]) => versions.has(name))
      .toSorted(byName);
    const needsMigration = this.needsMigration.bind(this);
    const [dropped, failedMigrations] = [this.#dropped, this.#failedMigrations];
    return { known, inForce: versions, dropped, migrations, failedMigrations, needsMigration };
  }

  /** The known, active and dropped machines. The object is replaced whenever they change. */
  get versions(): HostedVersions {
    return this.#versions;
  }

  /** Whether this program has machines or versions that are not active yet. */
  get hasNewer(): boolean {
    return this.#hasNewer;
  }

  /** Whether this program has the machine, and it has never been active. */
  isUnused(name: ByteString): boolean {
    return this.known.has(name) && !this.#active.versions.has(name) && !this.#dropped.has(name);
  }

  /** Whether the state of an active machine must be migrated for this version. */
  needsMigration(name: ByteString, version: number): boolean {
    const from = this.#active.versions.get(name) ?? Infinity;
    return this.known.get(name)?.migrations?.some((to) => to > from && to <= version) === true;
  }

  /** Throws a `WrongProgramError` that names the active machines or versions this program lacks. */
  checkProgram({ versions }: ActiveMachines = this.#active): void {
    const lacking = Array.from(versions).flatMap(([name, version]) => {
      const known = this.#newest.get(name) ?? 0;
      if (known >= version) return [];
      const has = known === 0 ? 'does not have it' : `has version ${known}`;
      return `this cluster uses machine ${name}, version ${version}; this program ${has}`;
    });
    if (lacking.length > 0) throw new WrongProgramError(lacking.join('; '));
  }

  get bytes(): number {
    let bytes = this.jobs?.bytes ?? 0;
    for (const [, hosted] of this.#used) bytes += hosted.bytes;
    return bytes;
  }

  get heapBytes(): number {
    let bytes = this.jobs?.heapBytes ?? 0;
    for (const [, hosted] of this.#used) bytes += hosted.heapBytes;
    return bytes;
  }

  /** The sizes of the active machines, sorted by name. */
  sizes(store: Pick<MvccStore, 'timers' | 'deadLetters'>): readonly MachineSize[] {
    return this.#used.map(([name, { bytes, effects, oldestEffectDate }]) => {
      const [timers, deadLetters] = [store.timers.of(name), store.deadLetters.of(name)];
      const divergedAt = this.digests.diverged.get(name);
      return { name, bytes, timers, effects, deadLetters, oldestEffectDate, divergedAt };
    });
  }

  /** After a snapshot is restored, reports diverged machines and unknown properties. */
  reportRestored(level: number): void {
    const { digests, observer } = this;
    for (const name of digests.diverged.keys()) observer?.diverged(digests.describe(name, level));
    for (const [name, { unknownProperties = [] }] of this.#used) {
      if (unknownProperties.length > 0) this.observer?.lacksProperties(name, unknownProperties);
    }
  }

  /**
   * The state entries of all machines, for `verify`. Properties get their machine's name as a
   * prefix: `asks` of the machine `orders` becomes `orders.asks`.
   */
  entries(): Iterable<StateEntry> {
    return namedEntries(this.#states.map(([name, hosted]) => [name, hosted.entries()]));
  }

  capture(): MachineParts {
    const used = this.#states.map(([name, hosted]) => [name, hosted.capture()] as const);
    return [...used, ...this.carried].toSorted(byName);
  }

  get #states(): readonly (readonly [ByteString, HostedState])[] {
    return this.jobs?.isUsed === true ? [[JOBS, this.jobs], ...this.#used] : this.#used;
  }
}

type Named = readonly [name: ByteString, ...unknown[]];

function byName([a]: Named, [b]: Named): number {
  return a < b ? -1 : 1;
}

function* namedEntries(
  all: readonly (readonly [ByteString, Iterable<StateEntry>])[],
): Generator<StateEntry, undefined> {
  for (const [name, entries] of all) {
    const prefix = name === JOBS ? 'jobs: ' : `${byteStringToUtf8(name)}.`;
    for (const entry of entries) yield { ...entry, property: prefix + entry.property };
  }
}
