/** A client of a simulated cluster that replicates a user's state machine. */
import { HoldfastError } from '../../src/base/index.ts';
import type { Consistency } from '../../src/node/index.ts';
import type { WorkloadContext } from '../workloads/workload.ts';
import { readPause } from '../workloads/pause-length.ts';

/**
 * One client of a run. It calls one node, and switches to another after an error. The run controls
 * time and randomness: never use the platform's clock, timers or random numbers here. The functions
 * do not depend on `this`, so the client can be destructured.
 */
export interface MachineClient extends Pick<
  WorkloadContext,
  'random' | 'pause' | 'stopped' | 'invoke' | 'note'
> {
  /** The client's number, from 0. */
  readonly client: number;
  /**
   * Resolves to the result of `apply`, once the command is durable on a majority. The call is not
   * retried, and its outcome may be `unknown`.
   * @throws HoldfastError
   */
  readonly propose: (command: Uint8Array) => Promise<Uint8Array>;
  /**
   * Resolves to the result of `query`; `linearizable` by default.
   * @throws HoldfastError, `invalid-argument` with the message of the error that `query` threw
   */
  readonly query: (request: Uint8Array, consistency?: Consistency) => Promise<Uint8Array>;
}

/** A client's direct calls to nodes that do not serve the registry. */
export interface MachineCalls {
  /** The ids of the nodes. */
  nodes(): readonly string[];
  propose(id: string, command: Uint8Array, timeoutMs: number): Promise<Uint8Array>;
  query(
    id: string,
    request: Uint8Array,
    consistency: Consistency,
    timeoutMs: number,
  ): Promise<Uint8Array>;
}

/** The context of a client, in simulation or on real processes. */
export interface MachineContext extends WorkloadContext {
  readonly calls: MachineCalls;
}

/** @param timeoutMs how long a call waits for its result */
export function machineClient(
  context: MachineContext,
  client: number,
  timeoutMs: number,
): MachineClient {
  const { calls } = context;
  const nodes = calls.nodes();
  let at = client;
  const toOneNode = async <T>(call: (node: string) => Promise<T>): Promise<T> => {
    try {
      return await call(nodes[at % nodes.length]!);
    } catch (error) {
      if (error instanceof HoldfastError) at += 1;
      throw error;
    }
  };
  return {
    client,
    random: () => context.random(),
    pause: (length) => context.pause(readPause(length)),
    stopped: () => context.stopped(),
    invoke: (f, what, call, output) => context.invoke(f, what, call, output),
    note: (f, what) => context.note(f, what),
    propose: (command) => toOneNode((node) => calls.propose(node, command, timeoutMs)),
    query: (request, consistency = 'linearizable') =>
      toOneNode((node) => calls.query(node, request, consistency, timeoutMs)),
  };
}
