/** The options of `defineStateMachine`, and the types derived from them. */
import type { Duration, Key } from '../client/index.ts';
import type { ApplyContext } from '../node/index.ts';
import type { Caller } from '../registry/index.ts';
import type { CommandKeys } from './command-keys.ts';
import type { Emit } from './command-timers.ts';
import type { CommandCodec } from './messages.ts';
import type { Random } from './random.ts';
import type { ScheduleOptions } from '../client/schedules/schedules.ts';
import type { StandardSchema } from './schema.ts';
import type { SortedKey } from '../machine-state/sorted-key.ts';
import type { SortedMap } from '../machine-state/sorted-map.ts';
import type { Immutable, StateMap } from '../machine-state/state-map.ts';
import type { StateKey } from '../machine-state/table.ts';

/**
 * The context that `apply` gets with the state and the command. It is the same on every replica.
 */
export interface CommandContext<E, C = never, V = never> extends ApplyContext {
  /**
   * A unique number that increases with each command, with gaps: the log index, or a higher number
   * if several commands share a log entry.
   */
  readonly index: number;
  /**
   * Cluster time in ms, for measuring durations. It is not a date: it counts from the cluster's
   * bootstrap, and with fixed peers stands still during outages.
   */
  readonly time: number;
  /**
   * The date in ms since 1970, by the leader's clock. It never decreases. A machine that replaces
   * the registry gets `NaN`.
   */
  readonly date: number;
  /** The origin of the command: a client with its user, a timer or a schedule. */
  readonly caller: Caller;
  /**
   * Deterministic `random()` and `random.uuid()`, to replace `Math.random()` and `randomUUID()`.
   */
  readonly random: Random;
  /**
   * The active version of the machine: the highest that every node of the cluster supports. Gate
   * new behaviour on it: `if (context.version >= 2) ...`.
   */
  readonly version: number;
  /**
   * Requests a side effect outside the state machine, such as sending an email. The leader delivers
   * it to the handler of `effects` until that succeeds. It is discarded if the command is rejected.
   */
  readonly effect: (effect: E) => void;
  /** The registry's keys and locks, in a cluster whose nodes have this machine in `machines`. */
  readonly keys: CommandKeys;
  /**
   * Sends an event to the clients that `watch` the machine, once the command has succeeded. Use
   * `emit(event)`, or `emit(topic, event)` so that watches can follow one topic. The cluster stores
   * the last events of each topic, so keep the number of topics small, such as one per stock.
   */
  readonly emit: Emit<V>;
  /**
   * Sets a timer that passes another command to `apply` after a delay in cluster time. It fires
   * once and never early, even if nodes fail in between. A negative delay means now. Returns the
   * timer's id for `cancel`. If that command throws, it becomes a dead letter.
   */
  readonly after: (delay: Duration, command: C) => string;
  /** Like `after`, for a date. A date that has passed, such as during an outage, means now. */
  readonly at: (date: number | Date, command: C) => string;
  /**
   * Passes a command to `apply` repeatedly, according to a cron expression. It replaces any
   * schedule of the same name, and keeps the time of the next run if `when` is unchanged.
   * @example
   * schedule('invoices', { cron: '0 2 * * *', timeZone: 'Europe/Berlin' }, { type: 'bill' });
   */
  readonly schedule: (name: string, when: string | ScheduleOptions, command: C) => void;
  /** Removes a schedule. Returns false if there is none of this name. */
  readonly unschedule: (name: string) => boolean;
  /**
   * Cancels a timer, so that it never fires. Returns false if it already fired or was cancelled.
   */
  readonly cancel: (timer: string) => boolean;
}

/**
 * The state as `apply` gets it: properties can be assigned, StateMaps and SortedMaps can be
 * changed, and everything else is frozen.
 */
export type StateOf<S> = {
  [Name in keyof S]: Property<S[Name]>;
};

/**
 * The type of one state property in `apply`: a map stays mutable, anything else is immutable. It
 * distributes over unions, so that an optional map stays a map.
 */
type Property<T> = T extends StateMap<StateKey, unknown> | SortedMap<SortedKey, unknown>
  ? T
  : Immutable<T>;

/**
 * The options of `defineStateMachine`. `S` is the state, `I` a command as it is proposed, `C` the
 * command that `apply` gets, `R` its result, `Q` a query, `A` the query's result, `E` an effect,
 * and `V` an event.
 */
export interface StateMachineOptions<S extends object, I, C, R, Q, A, E, V = never> {
  /**
   * The name by which clients find a state machine that runs alongside the registry: see `machines`
   * of `Holdfast.start`. It consists of letters, digits, `-`, `_` and `.`, and must never change.
   */
  readonly name?: string;
  /** The newest version that this code supports; 1 by default. See `CommandContext.version`. */
  readonly version?: number;
  /**
   * Returns the lowest version whose `apply` understands a command; 1 by default. Until that
   * version is active, the command is rejected with `wrong-version`, since a node with older code
   * would apply it differently.
   *
   * @example
   * const needs = ({ type }: { type: string }) => (type === 'cancel' ? 2 : 1);
   */
  readonly needs?: (command: C) => number;
  /**
   * Migrations by version. Each converts the state when its version becomes active, at the same log
   * position on every replica, and must be deterministic like `apply`. If one throws, the earlier
   * version stays active. A new cluster begins with the newest version, and runs no migration.
   * Write a long one as a generator function: at each `yield` the node can renew sessions.
   *
   * @example
   * defineStateMachine({
   *   name: 'seats',
   *   version: 2,
   *   state: () => ({
   *     old: new StateMap<number, string>(),
   *     seats: new StateMap<number, { name: string }>(),
   *   }),
   *   migrate: { 2: ({ old, seats }) => old.forEach((name, seat) => seats.set(seat, { name })) },
   *   apply: ({ seats }, seat: number) => seats.delete(seat),
   * });
   */
  readonly migrate?: Readonly<Record<number, (state: StateOf<NoInfer<S>>) => void>>;
  /**
   * Returns true for commands that only the machine's own timers and schedules may issue. From any
   * other caller they are rejected with `denied`.
   */
  readonly internal?: (command: C) => boolean;
  /**
   * A schema that validates each command before it is proposed, but not when it is applied. The
   * schema's output is written to the log. To declare only the type, use `ofType<Command>()`.
   */
  readonly command?: StandardSchema<I, C>;
  /** The encoding of commands in the log; JSON by default. */
  readonly codec?: CommandCodec<C>;
  /**
   * The prefixes of the registry keys that `apply` may change; none by default, and `''` for all. A
   * later version may add prefixes, but must not write under them until that version is active.
   */
  readonly writes?: readonly Key[];
  /** Declares the type of effects, without validating them: `ofType<Effect>()`. */
  readonly effect?: StandardSchema<E, E>;
  /** Declares the type of events, without validating them: `ofType<Event>()`. */
  readonly event?: StandardSchema<V, V>;
  /**
   * Returns the initial state: an object whose properties are small JSON values, StateMaps or
   * SortedMaps. Later versions may add properties, but must not change a property's initial value.
   */
  readonly state: () => S;
  /**
   * Applies one command and returns its result. It must be deterministic, and depend only on its
   * arguments. If it throws, the command is rejected and its changes are rolled back.
   */
  readonly apply: (
    state: StateOf<S>,
    command: C,
    context: CommandContext<E, NoInfer<C>, NoInfer<V>>,
  ) => R;
  /** Returns the result of a query. It must not change the state. */
  readonly query?: (state: StateOf<S>, request: Q) => A;
}
