/**
 * State machines of users as guests of the registry's state machine: they share its log, sessions,
 * kept answers and snapshots. The registry knows of them what is described here.
 */
import {
  byteStringToUtf8,
  HoldfastError,
  WrongProgramError,
  type StateEntry,
} from '../base/index.ts';
import { NONE_ACTIVE } from './active-machines.ts';
import type { ByteString, SessionId } from './schema/basics.ts';
import type { ActiveMachines } from './schema/machine-types.ts';
import type { ScheduleRule, TimerHeader, TimerRecord } from './schema/timer-record.ts';
import type { FencingToken, KeyView, RegistryError, TxnOp } from './schema/types.ts';
import { MachineDigests } from './machine-digests.ts';
import type { MvccStore } from './store/mvcc-store.ts';

/** A change that a machine makes to a key. */
export type KeyChange = Extract<TxnOp, { readonly type: 'put' | 'delete' }>;

/** The origin of a command. `due` is the date for which it was set, in ms since 1970. */
export type Caller =
  /** `user` is undefined for a client that has not logged in. */
  | { readonly type: 'client'; readonly user: string | undefined }
  /** The program of a node, while access is closed. */
  | { readonly type: 'node' }
  | { readonly type: 'timer'; readonly id: string; readonly due: number }
  | { readonly type: 'schedule'; readonly name: string; readonly due: number };

/** The caller of a command that the program of a node has proposed. */
export const OWN_PROGRAM: Caller = Object.freeze({ type: 'node' });

/** What a machine knows of the command that it carries out: the same on every replica. */
export interface MachineCall {
  /** No other command of a machine has it, and later ones have higher ones. */
  readonly index: number;
  readonly term: number;
  /** Cluster time in ms. */
  readonly time: number;
  /** In ms since 1970; see `RegistryState.date`. */
  readonly date: number;
  readonly caller: Caller;
  /** The version of the machine in force. */
  readonly version: number;
  /** The cluster's level, which decides by which rules a command is checked. */
  readonly level: number;
  /** The acting session; 0 for none. */
  readonly session: SessionId;
  /**
   * The key with the changes that machines made in this command, which have no revision yet: it is
   * 0. The record is valid until the call ends.
   */
  find(key: ByteString): KeyView;
  /** Changes a key once the command is kept. Throws `RejectedCall` where a put is refused. */
  change(change: KeyChange): void;
  /** Throws `RejectedCall` unless a session holds the lock with this token. */
  demand(lock: ByteString, token: FencingToken): void;
  /** Tells those who watch the topic of this event in JSON, once the command is kept. */
  emit(topic: ByteString, event: ByteString): void;
  /**
   * Has the machine carry out another command after so many ms of cluster time, at least 1. Returns
   * the timer's id. Throws `RejectedCall` beyond `maxMachineTimers`.
   */
  after(ms: number, body: Uint8Array): ByteString;
  /** Like `after`, for a date in ms since 1970. */
  at(date: number, body: Uint8Array): ByteString;
  /** Sets or replaces a timer that repeats. Its id is `scheduleId(name)`. */
  schedule(name: ByteString, rule: ScheduleRule, body: Uint8Array): void;
  /** Returns false if the machine has no such timer, or no longer. */
  cancel(timer: ByteString): boolean;
  /** Keeps an effect that failed for good. Returns false if there are too many dead letters. */
  addDeadLetter(id: ByteString, letter: TimerRecord): boolean;
  /** Removes a dead letter and returns it; undefined if there is none with this id. */
  takeDeadLetter(id: ByteString): TimerRecord | undefined;
  /** Sets the timer of a dead letter again. */
  restoreTimer(id: ByteString, letter: TimerRecord): void;
}

/** The registry refuses what a machine asks for. */
export class RejectedCall extends HoldfastError {
  readonly rejection: RegistryError;

  constructor(rejection: RegistryError) {
    super(rejection.code, rejection.message, { fields: rejection.fields });
    this.rejection = rejection;
  }
}

/** Throws `RejectedCall` if there is a rejection. */
export function throwIfRejected(rejection: RegistryError | undefined): void {
  if (rejection !== undefined) throw new RejectedCall(rejection);
}

/** A state machine of the user. */
export interface HostedMachine {
  /** The newest version that this program knows. */
  readonly version: number;
  /** The approximate size of its part of a snapshot. It depends on the state alone. */
  readonly bytes: number;
  /**
   * An upper estimate of the heap that its state takes, open changes included. It is a whole number
   * that depends on the state alone, so `apply` may decide by it.
   */
  readonly heapBytes: number;
  /** How many effects wait until a handler on the leader has succeeded. */
  readonly effects: number;
  /** The id of the oldest one that waits, while this process has no handler for any. */
  readonly unhandled: string | undefined;
  /** The date of the oldest one that waits, in ms since 1970. */
  readonly oldestEffectDate?: number | undefined;
  /** A 32-bit hash of what the last `run` or `migrate` did. Absent: replicas are not compared. */
  readonly digest?: number;
  /** The properties of its last snapshot that this program does not know. */
  readonly unknownProperties?: readonly string[];
  /**
   * Carries out a command, and returns bytes that do not change later. The changes stay open until
   * `commit` or `rollBack`; before that, further commands may follow, which see them. Throws to
   * refuse the command: then `rollBack` follows.
   */
  run(body: Uint8Array, call: MachineCall): Uint8Array;
  /** The versions that need a migration. */
  readonly migrations?: readonly number[];
  /**
   * Converts the state from one version to a later one. It is kept or taken back like a command.
   */
  migrate?(from: number, to: number): void;
  /**
   * The first date after `after` that a schedule names, for the leader. Throws if there is none.
   */
  nextRun?(cron: string, timeZone: string, after: number): number;
  commit(): void;
  /** Also after a command that threw, and without one. */
  rollBack(): void;
  query(body: Uint8Array): Uint8Array;
  /** The machine is no longer used: it forgets its state, and ends the work that it asked for. */
  drop(): void;
  /** Takes a snapshot of the present state. It is encoded as it is read, while commands go on. */
  capture(): Iterable<Uint8Array>;
  /** Returns the entries of the present state, which are read later, while commands go on. */
  entries(): Iterable<StateEntry>;
  reader(): MachineReader;
}

/** Reads a part of a snapshot, while the machine keeps its state. */
export interface MachineReader {
  /** The piece is as long as it was when it was written. It may be overwritten after the call. */
  push(piece: Uint8Array): void;
  /**
   * Throws if anything is missing. The returned function gives the machine the state that was read;
   * without any piece, its first state.
   */
  finish(): () => void;
}

/** The parts of a snapshot by the names of their machines, in the order of the names. */
export type MachineParts = readonly (readonly [ByteString, Iterable<Uint8Array>])[];

/** The versions of machines by their names. */
export interface HostedVersions {
  /** The newest ones that this program has. */
  readonly known: ReadonlyMap<ByteString, number>;
  readonly inForce: ReadonlyMap<ByteString, number>;
  /** The names of those that were dropped. They never come in force again. */
  readonly dropped: ReadonlySet<ByteString>;
}

/** What a machine holds on one replica. */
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

/** Notes what machines do on this replica, for monitoring. It must not change anything. */
export interface HostedObserver {
  /** A machine has carried out a command, or it was refused. */
  ran(machine: ByteString, isRejected: boolean): void;
  /** A machine has thrown while it carried out a command, which was refused. */
  threw(machine: ByteString, error: unknown): void;
  /** Below level 4: the command of a timer was rejected, and the timer is gone. */
  timerLost(machine: ByteString, why: ByteString): void;
  /** The command of a timer was rejected, and the timer was set again. */
  timerPostponed(machine: ByteString, why: ByteString): void;
  deadLetter(machine: ByteString, id: ByteString, header: TimerHeader): void;
  /** The machine stays at its version, since `migrate` failed. */
  migrationFailed(machine: ByteString, version: number, why: string): void;
  /** On the leader: the date of machines is `ms` ahead of its clock, and stands still. */
  dateIsAhead(ms: number): void;
  /** See `MachineDigests`. */
  diverged(machine: ByteString, index: number): void;
  accepted(machine: ByteString): void;
  /** A snapshot was read that has properties which this program does not know. */
  lacksProperties(machine: ByteString, names: readonly string[]): void;
}

/** The machines of one replica. */
export class HostedMachines {
  /** Those that this program has. */
  readonly known: ReadonlyMap<ByteString, HostedMachine>;
  /**
   * The parts of others. A program that makes one snapshot of another, such as `holdfast snapshot
   * restore`, passes them on without the machines' code.
   */
  readonly carried: ReadonlyMap<ByteString, readonly Uint8Array[]>;
  observer: HostedObserver | undefined;
  /** The index that the last command of a machine had. */
  lastIndex = 0;
  /** The date that it had, from level 4 on. */
  lastDate = 0;
  readonly digests: MachineDigests = new MachineDigests();
  readonly #newest: ReadonlyMap<ByteString, number>;
  #active = NONE_ACTIVE;
  #dropped: ReadonlySet<ByteString> = new Set();
  #versions: HostedVersions;
  #hasNewer = false;
  /** The machines in force that this program has, in the order of their names. */
  #used: readonly (readonly [ByteString, HostedMachine])[] = [];

  constructor(
    known: ReadonlyMap<ByteString, HostedMachine> = new Map(),
    carried: ReadonlyMap<ByteString, readonly Uint8Array[]> = new Map(),
  ) {
    this.known = known;
    this.carried = carried;
    this.#newest = new Map(Array.from(known, ([name, { version }]) => [name, version]));
    this.#versions = this.#follow();
  }

  /** What the log may use: the same on every replica, whatever their programs have. */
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

  #follow(): HostedVersions {
    const { versions } = this.#active;
    this.#hasNewer = Array.from(this.#newest).some(
      ([name, own]) => own > (versions.get(name) ?? 0) && !this.#dropped.has(name),
    );
    this.#used = Array.from(this.known)
      .filter(([name]) => versions.has(name))
      .toSorted(byName);
    return { known: this.#newest, inForce: versions, dropped: this.#dropped };
  }

  /** A new object after each change of the machines in force. */
  get versions(): HostedVersions {
    return this.#versions;
  }

  /** Whether this program has machines or versions that are not in force. */
  get hasNewer(): boolean {
    return this.#hasNewer;
  }

  /** Whether the state of a machine in force has to be converted for this version. */
  needsMigration(name: ByteString, version: number): boolean {
    const from = this.#active.versions.get(name) ?? Infinity;
    return this.known.get(name)?.migrations?.some((to) => to > from && to <= version) === true;
  }

  /** Throws a `WrongProgramError` that names what this program lacks of the machines in force. */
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
    let bytes = 0;
    for (const [, hosted] of this.#used) bytes += hosted.bytes;
    return bytes;
  }

  get heapBytes(): number {
    let bytes = 0;
    for (const [, hosted] of this.#used) bytes += hosted.heapBytes;
    return bytes;
  }

  /** The machines in force, by name. */
  sizes(store: Pick<MvccStore, 'timers' | 'deadLetters'>): readonly MachineSize[] {
    return this.#used.map(([name, { bytes, effects, oldestEffectDate }]) => {
      const [timers, deadLetters] = [store.timers.of(name), store.deadLetters.of(name)];
      const divergedAt = this.digests.diverged.get(name);
      return { name, bytes, timers, effects, deadLetters, oldestEffectDate, divergedAt };
    });
  }

  /** Reports what an operator has to know of a state that was read from a snapshot. */
  reportRestored(): void {
    for (const [name, index] of this.digests.diverged) this.observer?.diverged(name, index);
    for (const [name, { unknownProperties = [] }] of this.#used) {
      if (unknownProperties.length > 0) this.observer?.lacksProperties(name, unknownProperties);
    }
  }

  /** For `verify`, the entries of all machines: `asks` of the machine `orders` is `orders.asks`. */
  entries(): Iterable<StateEntry> {
    return namedEntries(this.#used.map(([name, hosted]) => [name, hosted.entries()]));
  }

  capture(): MachineParts {
    const used = this.#used.map(([name, hosted]) => [name, hosted.capture()] as const);
    return [...used, ...this.carried].toSorted(byName);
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
    const machine = byteStringToUtf8(name);
    for (const entry of entries) yield { ...entry, property: `${machine}.${entry.property}` };
  }
}
