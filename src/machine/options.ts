/** The options of `defineStateMachine`, and the types that follow from them. */
import type { Duration, Key } from '../client/index.ts';
import type { ApplyContext } from '../node/index.ts';
import type { Caller } from '../registry/index.ts';
import type { CommandKeys } from './command-keys.ts';
import type { Emit } from './command-timers.ts';
import type { CommandCodec } from './messages.ts';
import type { Random } from './random.ts';
import type { ScheduleOptions } from './schedules.ts';
import type { StandardSchema } from './schema.ts';
import type { SortedKey } from './state/sorted-key.ts';
import type { SortedMap } from './state/sorted-map.ts';
import type { Immutable, StateMap } from './state/state-map.ts';
import type { StateKey } from './state/table.ts';

/** What `apply` knows beside the state and the command: the same on every replica. */
export interface CommandContext<E, C = never, V = never> extends ApplyContext {
  /**
   * No other command has it, and later ones have higher ones, with gaps: the log index or, where
   * several commands share an entry, a higher number.
   */
  readonly index: number;
  /**
   * The cluster's time in ms, for durations. It is no date: it counts from the cluster's bootstrap,
   * and stands still in outages.
   */
  readonly time: number;
  /**
   * The date in ms since 1970, by the leader's clock. It never goes back. A machine in place of the
   * registry gets `NaN`.
   */
  readonly date: number;
  /** The origin of the command: a client with its user, a timer or a schedule. */
  readonly caller: Caller;
  /** In place of `Math.random()` and `randomUUID()`: `random()` and `random.uuid()`. */
  readonly random: Random;
  /**
   * The version in force: the highest one that every node of the cluster knows. New rules begin
   * with it: `if (context.version >= 2) ...`.
   */
  readonly version: number;
  /**
   * Asks for something outside of the state machine, such as a mail. The leader passes it to the
   * handler of `effects` until that has succeeded. It is kept only if the command is.
   */
  readonly effect: (effect: E) => void;
  /** The registry's keys and locks, in a cluster whose nodes have this machine in `machines`. */
  readonly keys: CommandKeys;
  /**
   * Tells those who `watch` the machine, once the command is kept: `emit(event)`, or `emit(topic,
   * event)` for those who follow one topic. The cluster keeps the last events of each topic, so
   * topics are few, such as one for each stock.
   */
  readonly emit: Emit<V>;
  /**
   * Has `apply` carry out another command later, in the cluster's time: once, never early, whatever
   * happens to nodes until then. A delay below 0 means now. Returns the timer's id for `cancel`. If
   * that command throws, it becomes a dead letter.
   */
  readonly after: (delay: Duration, command: C) => string;
  /** Like `after`, for a date. One that has passed, in an outage or before, means now. */
  readonly at: (date: number | Date, command: C) => string;
  /**
   * Has `apply` carry out a command again and again, by a cron expression. It replaces the schedule
   * of this name. With the same `when` as before, the next run stays as it is.
   *
   * @example
   * schedule('invoices', { cron: '0 2 * * *', timeZone: 'Europe/Berlin' }, { type: 'bill' });
   */
  readonly schedule: (name: string, when: string | ScheduleOptions, command: C) => void;
  /** Ends a schedule. Returns false if there is none of this name. */
  readonly unschedule: (name: string) => boolean;
  /** Returns false if the timer has fired or was cancelled before; otherwise it never fires. */
  readonly cancel: (timer: string) => boolean;
}

/**
 * The state as `apply` gets it: properties can be assigned, StateMaps and SortedMaps can be
 * changed, and everything else is frozen.
 */
export type StateOf<S> = {
  [Name in keyof S]: Property<S[Name]>;
};

/** Applies to each member of a union, so that an optional map stays a map. */
type Property<T> = T extends StateMap<StateKey, unknown> | SortedMap<SortedKey, unknown>
  ? T
  : Immutable<T>;

/**
 * `S` is the state, `I` the command as it is proposed, `C` the one that `apply` gets, `R` its
 * result, `Q` a query, `A` its answer, `E` an effect, and `V` an event.
 */
export interface StateMachineOptions<S extends object, I, C, R, Q, A, E, V = never> {
  /**
   * By this name clients find a state machine that shares the cluster with the registry: see
   * `machines` of `Holdfast.start`. Letters, digits, `-`, `_` and `.`; it never changes.
   */
  readonly name?: string;
  /** The newest version that this code knows; 1 by default. See `CommandContext.version`. */
  readonly version?: number;
  /**
   * Returns the version without which `apply` cannot read a command; 1 by default. Until that one
   * is in force, the command is refused with `wrong-version`: a node with older code would make
   * something else of it.
   *
   * @example
   * needs: ({ type }: Order) => (type === 'cancel' ? 2 : 1),
   */
  readonly needs?: (command: C) => number;
  /**
   * Converts the state when a version comes in force, on every replica at the same place of the
   * log. Each function is deterministic, like `apply`. If one throws, the earlier version stays in
   * force. A new cluster begins with the newest version, and calls none.
   *
   * @example
   * migrate: { 2: ({ old, seats }) => old.forEach((name, seat) => seats.set(seat, { name })) }
   */
  readonly migrate?: Readonly<Record<number, (state: StateOf<NoInfer<S>>) => void>>;
  /**
   * Returns true for the commands that only the machine's own timers and schedules may give. From
   * anybody else they are rejected with `denied`.
   */
  readonly internal?: (command: C) => boolean;
  /**
   * Checks each command before it is proposed, and only there. What the schema returns enters the
   * log. Without checks: `ofType<Command>()`.
   */
  readonly command?: StandardSchema<I, C>;
  /** The form of commands in the log; JSON by default. */
  readonly codec?: CommandCodec<C>;
  /**
   * Prefixes of the registry's keys that `apply` may change; none by default, and `''` for all. A
   * later version may add prefixes, and writes under them only once it is in force.
   */
  readonly writes?: readonly Key[];
  /** Names the type of effects, and checks nothing: `ofType<Effect>()`. */
  readonly effect?: StandardSchema<E, E>;
  /** The same for events: `ofType<Event>()`. */
  readonly event?: StandardSchema<V, V>;
  /**
   * Returns the first state: an object whose properties are JSON values, which are small, StateMaps
   * or SortedMaps. Later versions may add properties. The first value of a property must not
   * change.
   */
  readonly state: () => S;
  /**
   * Carries out one command and returns its result. It must be deterministic: it may use nothing
   * but its arguments. If it throws, the command is refused and has changed nothing.
   */
  readonly apply: (
    state: StateOf<S>,
    command: C,
    context: CommandContext<E, NoInfer<C>, NoInfer<V>>,
  ) => R;
  /** Answers a query, without a change of the state. */
  readonly query?: (state: StateOf<S>, request: Q) => A;
}
