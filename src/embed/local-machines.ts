/** Gives access to users' state machines in a node, for calls that only its process can serve. */
import { once } from 'node:events';
import type { MessagePort } from 'node:worker_threads';
import { invalid, STOP_STEP_MS, type LogFields } from '../base/index.ts';
import type { NamedMachine, RawMachine } from '../client/index.ts';
import type { NodeStatus } from '../node/index.ts';
import { MAX_TIMER_MS, type TimerSource } from '../system/index.ts';
import type { LeadershipOptions, Leaderships, NodeLeadership } from './leaderships.ts';

/**
 * A handle to one of a node's `machines`. It stays the same object for as long as the node exists.
 */
export interface LocalMachine {
  /** Returns the node's current instance of the hosted machine. A reinstall replaces it. */
  readonly guest: () => unknown;
  /** False while the node does not serve the machine, since its results differ from the log's. */
  readonly isServed: () => boolean;
  /** Whether a second handler of effects replaces the first, as in a reloaded module. */
  readonly replacesHandler?: boolean;
  /** Returns undefined while a service runs no node in this process. */
  readonly status: () => NodeStatus | undefined;
  /** Yields the terms that the node leads, until the node is stopped. */
  readonly leaderships: (options: LeadershipOptions) => AsyncIterable<NodeLeadership>;
  /**
   * Registers `finish`, which the node awaits before it stops. Returns a function that unregisters
   * it.
   */
  readonly beforeStop: (finish: Finish) => () => void;
  /** Writes a warning about this machine into the node's log. */
  readonly warn: (text: string, fields?: LogFields) => void;
  readonly timers: TimerSource;
  /**
   * The node's thread, if it is not the current one. `guest` and `isServed` are then unavailable.
   */
  readonly thread?: NodeThread | undefined;
}

/**
 * Lets running work end for `forMs` at most. Then it aborts that work, waits up to `abortedMs` for
 * its end, and records its outcomes. It may be called again with shorter times.
 */
export type Finish = (forMs: number, abortedMs?: number) => Promise<void>;

/** The options of `effects` that the node's thread enforces. */
export interface EffectLimits {
  readonly concurrency: number;
  readonly timeoutMs: number;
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

export interface HostRegistry {
  machineOf(name: string): unknown;
  serves(name: string): boolean;
}

interface MachinesHost extends Pick<
  LocalMachine,
  'status' | 'warn' | 'timers' | 'thread' | 'replacesHandler'
> {
  readonly registry: () => HostRegistry;
  readonly leaderships: Leaderships;
}

/** Provides the `LocalMachine` handles of one node, and awaits their work when the node stops. */
export class LocalMachines {
  readonly #host: MachinesHost;
  readonly #stopping = new AbortController();
  readonly #finishing = new Set<Finish>();
  readonly #machines = new Map<string, LocalMachine>();

  constructor(host: MachinesHost) {
    this.#host = host;
  }

  /** Converts the definition for a client, adding the calls that only this node can serve. */
  withLocal<Calls>({ name, callsOn }: LocalDefinition<Calls>): NamedMachine<Calls> {
    if (typeof callsOn !== 'function') {
      throw invalid('`machine` takes what defineStateMachine returned');
    }
    const local = () => this.#machines.getOrInsertComputed(name ?? '', (key) => this.#create(key));
    return { name, callsOver: (machine) => callsOn(machine, local()) };
  }

  /**
   * Waits for the work registered with `beforeStop`, while the node can still record its results.
   * Returns undefined if there is no such work. A later call can shorten the wait.
   */
  stop(forMs: number, abortedMs: number): Promise<void> | undefined {
    const boundedMs = Math.min(forMs, MAX_TIMER_MS - abortedMs - STOP_STEP_MS.recordEffects);
    const hasWork = this.#finishing.size > 0 && !this.#stopping.signal.aborted;
    return hasWork ? this.#finish(boundedMs, abortedMs) : undefined;
  }

  async #finish(forMs: number, abortedMs: number): Promise<void> {
    const limitMs = forMs + abortedMs + STOP_STEP_MS.recordEffects;
    const cancel = this.#host.timers.setTimer(limitMs, () => this.#stopping.abort());
    const finished = Promise.all(Array.from(this.#finishing, (finish) => finish(forMs, abortedMs)));
    await Promise.race([finished, once(this.#stopping.signal, 'abort')]);
    cancel();
    this.#stopping.abort();
  }

  #create(name: string): LocalMachine {
    const { registry, leaderships, warn, ...shared } = this.#host;
    return {
      ...shared,
      guest: () => registry().machineOf(name),
      isServed: () => registry().serves(name),
      leaderships: ({ signal }) => {
        const { signal: stopping } = this.#stopping;
        const ends = signal === undefined ? stopping : AbortSignal.any([signal, stopping]);
        return leaderships.terms.read({ signal: ends });
      },
      warn: (text, fields) => warn(`machine ${name}: ${text}`, { machine: name, ...fields }),
      beforeStop: (finish) => {
        this.#finishing.add(finish);
        return () => this.#finishing.delete(finish);
      },
    };
  }
}
