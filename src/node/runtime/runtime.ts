/**
 * What every component of a node gets: the node's id, its settings, and access to the main loop.
 */
import type { NodeId } from '../../raft/index.ts';
import type { CallTiming } from './call-timing.ts';
import type { Environment, NodeOptions } from './contract.ts';
import type { NodeSettings } from './settings.ts';
import type { Instruments } from './instruments.ts';
import type { LoopStalls } from './loop-stalls.ts';
import type { StateMachine } from './state-machine.ts';

export interface Runtime {
  readonly id: NodeId;
  readonly settings: NodeSettings;
  readonly environment: Environment;
  readonly instruments: Instruments;
  /** Records when calls are queued, appended, committed and applied. */
  readonly clock: CallTiming;
  /** Tracks stalls of the event loop. Absent if there is no main loop. */
  readonly stalls?: LoopStalls;
  /** Returns the time that a response may take in addition, because processes are busy. */
  readonly slackMs?: () => number;
  /** Returns the commands inside a client's batch: see `StateMachine.joinedIn`. */
  readonly joinedIn?: StateMachine['joinedIn'];
  readonly countJoined?: StateMachine['countJoined'];
  readonly shedding?: NodeOptions['shedding'];
  readonly sentAs?: StateMachine['sentAs'];
  /**
   * Passes the completion of an asynchronous step to the main loop, which runs it in an iteration.
   */
  post(completion: () => void): void;
  /** Requests a loop iteration, to run after everything that has arrived so far. */
  schedule(): void;
  /** Runs the scheduled iteration sooner if the process is overloaded. */
  hurry?(): void;
}

/** The silence after which a peer counts as unresponsive. */
export function responseTimeoutMs({ settings, slackMs }: Runtime): number {
  return settings.electionTimeoutMs + (slackMs?.() ?? 0);
}

/** Runs `settled` or `failed` inside a loop iteration once the promise has settled. */
export function settle<T>(
  runtime: Pick<Runtime, 'post'>,
  promise: Promise<T>,
  settled: (value: T) => void,
  failed: (error: unknown) => void,
): void {
  promise.then(
    (value) => runtime.post(() => settled(value)),
    (error: unknown) => runtime.post(() => failed(error)),
  );
}

/** Resolves after everything else that waits for this turn of the event loop has run. */
export function nextIteration(environment: Environment): Promise<void> {
  return new Promise((resolve) => environment.defer(resolve));
}

export function pause(environment: Environment, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    environment.setTimer(delayMs, resolve);
  });
}
