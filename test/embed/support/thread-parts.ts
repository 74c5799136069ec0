import { MessageChannel, Worker, type ResourceLimits } from 'node:worker_threads';
import type {
  CommandContext,
  defineStateMachine,
  StateMachineDefinition,
} from '../../../src/index.ts';

export type Counter = StateMachineDefinition<null, number, undefined, undefined, number, null>;

/** A machine belongs to one copy of the library: tests use the modules, and programs the bundle. */
export function counterOf(define: typeof defineStateMachine): Counter {
  return define({
    name: 'counter',
    state: () => ({ count: 0 }),
    apply(state, _command: null, { effect }: CommandContext<number, null>) {
      effect(++state.count);
      return state.count;
    },
  });
}

export function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

export type Fault = 'throw' | 'fill' | 'block' | 'stick';

/** A Worker that serves a node with these options. With `path` it has a file store. */
export function nodeWorker(
  options: object,
  resourceLimits: ResourceLimits = {},
): Worker & { readonly cause: (fault: Fault) => void } {
  const { port1, port2: faults } = new MessageChannel();
  const worker = new Worker(new URL('thread-node.js', import.meta.url), {
    workerData: { options, faults },
    transferList: [faults],
    resourceLimits,
  });
  return Object.assign(worker, { cause: (fault: Fault) => port1.postMessage(fault) });
}
