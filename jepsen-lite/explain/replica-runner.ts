/** Where replicas run: each in a thread with modules of its own, or all in this one. */
import { Worker } from 'node:worker_threads';
import type { MachineCode } from '../user/machine-test.ts';
import { runReplica, type ReplicaTrace } from './replica.ts';
import type { ThreadOrder } from './replica-thread.ts';
import type { RunReplica } from './replica-pairs.ts';

/**
 * The timeout for one replica's thread, so that user code that hangs cannot block the explanation.
 */
const MAX_WAIT_MS = 60_000;

/** @param file the module of the test */
export function inOwnThreads(file: string): RunReplica {
  return (order, isEarlier = false) => inThread({ ...order, file, isEarlier });
}

/** Runs all replicas in this thread, where they share module-level variables. */
export function inThisThread(
  code: MachineCode & { readonly earlier?: MachineCode | undefined },
): RunReplica {
  return (order, isEarlier = false) =>
    runReplica(((isEarlier ? code.earlier : undefined) ?? code).stateMachine, order);
}

async function inThread(order: ThreadOrder): Promise<ReplicaTrace> {
  // Discard the module's output, which was already printed.
  const thread = new Worker(new URL('replica-thread.js', import.meta.url), {
    workerData: order,
    stdout: true,
    stderr: true,
  });
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise((resolve, reject) => {
      timer = setTimeout(() => reject(new Error('a replica took too long')), MAX_WAIT_MS);
      thread.once('message', resolve);
      thread.once('error', reject);
      thread.once('exit', (code) => reject(new Error(`the thread of a replica ended: ${code}`)));
    });
  } finally {
    clearTimeout(timer);
    await thread.terminate();
  }
}
