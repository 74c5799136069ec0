/**
 * What every part of a node gets: the node's id, its settings, and the way back into the turn loop.
 */
import type { NodeId } from '../../raft/index.ts';
import type { CallTiming } from './call-timing.ts';
import type { Environment } from './contract.ts';
import type { NodeSettings } from './settings.ts';
import type { Instruments } from './instruments.ts';
import type { LoopStalls } from './loop-stalls.ts';
import type { StateMachine } from './state-machine.ts';

export interface Runtime {
  readonly id: NodeId;
  readonly settings: NodeSettings;
  readonly environment: Environment;
  readonly instruments: Instruments;
  /** Notes the stages of calls. */
  readonly clock: CallTiming;
  /** Absent where no loop runs the turns. */
  readonly stalls?: LoopStalls;
  /** See `StateMachine`. */
  readonly joinedIn?: StateMachine['joinedIn'];
  readonly sentAs?: StateMachine['sentAs'];
  /** Gives a finished asynchronous step to the loop, which runs it inside a turn. */
  post(completion: () => void): void;
  /** Asks for a turn, to run after everything that has arrived so far. */
  schedule(): void;
}

/** Runs `settled` or `failed` inside a turn once the promise has settled. */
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
export function nextTurn(environment: Environment): Promise<void> {
  return new Promise((resolve) => environment.defer(resolve));
}

export function pause(environment: Environment, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    environment.setTimer(delayMs, resolve);
  });
}
