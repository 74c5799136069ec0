/** Captures a machine's state for a backup. */
import { HoldfastError, messageOf } from '../../base/index.ts';
import type { Environment } from '../runtime/contract.ts';
import type { StateMachine } from '../runtime/state-machine.ts';
import { takeSnapshot, type StreamHooks } from './snapshot-stream.ts';

/** Where in the log a state is. */
export interface StatePosition {
  readonly index: number;
  /** Cluster time in ms. */
  readonly time: number;
  /** The active version of the state machine. */
  readonly version: number;
}

export interface StateCapture extends StatePosition {
  /** The machine's snapshot. It rejects with a `HoldfastError`. */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Lets the machine free what it kept for the snapshot. Call it also if no chunk was read. */
  readonly end: () => Promise<void>;
}

interface RunningNode extends Pick<StreamHooks, 'onBegin'> {
  /** The snapshot breaks off once this returns an error. */
  readonly whyStopped: () => HoldfastError | undefined;
}

/** Takes the snapshot at once. That of a running node is throttled. */
export function captureState(
  machine: StateMachine,
  { index, time, version }: StatePosition,
  environment: Environment,
  node?: RunningNode,
): StateCapture {
  const { whyStopped, onBegin } = node ?? {};
  const failure = (cause: unknown): HoldfastError => {
    const text = `the state machine could not take a snapshot: ${messageOf(cause)}`;
    return whyStopped?.() ?? new HoldfastError('internal', text, { cause });
  };
  async function* checked(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    try {
      yield* chunks;
    } catch (error) {
      throw failure(error);
    }
  }
  try {
    const hooks = { isStopped: () => whyStopped?.() !== undefined, mayKeep: false, onBegin };
    const stream = takeSnapshot(machine, { index, version }, environment, hooks);
    if (node === undefined) stream.pace.unthrottle();
    return { index, time, version, chunks: checked(stream.chunks), end: () => stream.end() };
  } catch (error) {
    throw failure(error);
  }
}
