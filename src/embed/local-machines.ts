/** Gives access to users' state machines in a node, for calls that only its process can serve. */
import type { MessagePort } from 'node:worker_threads';
import { HoldfastError } from '../base/index.ts';
import type { NamedMachine, RawMachine } from '../client/index.ts';
import { clearTimeout, setTimeout, systemTimers, type TimerSource } from '../system/index.ts';
import type { LeadershipOptions, Leaderships, NodeLeadership } from './leaderships.ts';

/**
 * A handle to one of a node's `machines`. It stays the same object for as long as the node exists.
 */
export interface LocalMachine {
  /** Returns the node's current instance of the hosted machine. A reinstall replaces it. */
  readonly guest: () => unknown;
  /** False while the node does not serve the machine, since its results differ from the log's. */
  readonly isServed: () => boolean;
  /** Yields the terms that the node leads, until the node is stopped. */
  readonly leaderships: (options: LeadershipOptions) => AsyncIterable<NodeLeadership>;
  /**
   * Registers `finish`, which the node calls and briefly awaits before it stops. Returns a function
   * that unregisters it.
   */
  readonly beforeStop: (finish: () => Promise<void>) => () => void;
  /** Writes a warning about this machine into the node's log. */
  readonly warn: (text: string) => void;
  readonly timers: TimerSource;
  /**
   * The node's thread, if it is not the current one. `guest` and `isServed` are then unavailable.
   */
  readonly thread?: NodeThread | undefined;
}

/** The options of `effects` that the node's thread enforces. */
export interface EffectLimits {
  readonly concurrency: number;
  readonly timeoutMs: number | undefined;
  readonly attempts: number;
}

/** A node on another thread, as the handlers of effects see it. */
export interface NodeThread {
  readonly leads: () => boolean;
  /**
   * Calls `listener` when `leads` becomes false because the node's thread is stuck. Returns a
   * function that unsubscribes.
   */
  readonly onLeaseExpiry: (listener: () => void) => () => void;
  /**
   * Makes the node send a machine's effects to `port`. The promise settles like that of the
   * machine's `effects` call.
   */
  readonly handleEffects: (
    machine: string,
    port: MessagePort,
    limits: EffectLimits,
  ) => Promise<void>;
}

/** A state machine that nodes call by its name, as `defineStateMachine` returns it. */
export interface LocalDefinition<Calls> {
  readonly name: string | undefined;
  /**
   * Returns the machine's typed calls, including those that need the local node, such as `effects`.
   */
  readonly callsOn: (machine: RawMachine, local: LocalMachine) => Calls;
}

/**
 * How long a stopping node waits for work that it began as leader, such as running effect handlers.
 */
const FINISHING_MS = 2_000;

interface HostRegistry {
  machineOf(name: string): unknown;
  serves(name: string): boolean;
}

/** Provides the `LocalMachine` handles of one node, and awaits their work when the node stops. */
export class LocalMachines {
  readonly #registry: () => HostRegistry;
  readonly #leaderships: Leaderships;
  readonly #warn: (text: string) => void;
  readonly #thread: NodeThread | undefined;
  readonly #stopping = new AbortController();
  readonly #finishing = new Set<() => Promise<void>>();
  readonly #machines = new Map<string, LocalMachine>();

  constructor(
    registry: () => HostRegistry,
    leaderships: Leaderships,
    warn: (text: string) => void,
    thread?: NodeThread,
  ) {
    this.#thread = thread;
    this.#warn = warn;
    this.#registry = registry;
    this.#leaderships = leaderships;
  }

  /** Converts the definition for a client, adding the calls that only this node can serve. */
  withLocal<Calls>({ name, callsOn }: LocalDefinition<Calls>): NamedMachine<Calls> {
    if (typeof callsOn !== 'function') {
      throw new HoldfastError(
        'invalid-argument',
        '`machine` takes what defineStateMachine returned',
      );
    }
    return { name, callsOver: (machine) => callsOn(machine, this.#find(name ?? '')) };
  }

  /**
   * Waits up to `FINISHING_MS` for the work registered with `beforeStop`, while the node can still
   * record its results. Returns undefined if there is no such work.
   */
  stop(): Promise<void> | undefined {
    return this.#finishing.size > 0 ? this.#finish() : undefined;
  }

  async #finish(): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<void>((resolve) => (timer = setTimeout(resolve, FINISHING_MS)));
    const finished = Promise.all(Array.from(this.#finishing, (finish) => finish()));
    await Promise.race([finished, late]);
    clearTimeout(timer);
    this.#stopping.abort();
  }

  #find(name: string): LocalMachine {
    const known = this.#machines.get(name);
    if (known !== undefined) return known;
    const machine: LocalMachine = {
      guest: () => this.#registry().machineOf(name),
      isServed: () => this.#registry().serves(name),
      leaderships: ({ signal }) => {
        const { signal: stopping } = this.#stopping;
        const ends = signal === undefined ? stopping : AbortSignal.any([signal, stopping]);
        return this.#leaderships.terms.read({ signal: ends });
      },
      warn: (text) => this.#warn(`machine ${name}: ${text}`),
      timers: systemTimers,
      thread: this.#thread,
      beforeStop: (finish) => {
        this.#finishing.add(finish);
        return () => this.#finishing.delete(finish);
      },
    };
    this.#machines.set(name, machine);
    return machine;
  }
}
