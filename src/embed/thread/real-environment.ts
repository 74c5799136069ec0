/** The environment of a program whose backend runs in a real Worker. */
import { MessageChannel, Worker } from 'node:worker_threads';
import { HoldfastError } from '../../base/index.ts';
import { replicaRoute } from '../../client/cluster-route.ts';
import type { ClientEnvironment } from '../../client/index.ts';
import { SERVE } from './contract.ts';
import { systemThreadClock, type ProgramEnvironment, type WorkerHandle } from './environment.ts';
import { sendHello } from './handshake.ts';

/** The Workers that already run a backend. Each may be used only once. */
const used = new WeakSet<Worker>();

/** @throws HoldfastError `invalid-argument` unless the Worker is new */
export function environmentWith(worker: Worker, client: ClientEnvironment): ProgramEnvironment {
  if (!(worker instanceof Worker) || worker.threadId < 0 || used.has(worker)) {
    const rule = "a new Worker is expected, like new Worker(new URL('node.js', import.meta.url))";
    throw new HoldfastError('invalid-argument', `thread: ${rule}. ${SERVE}`);
  }
  used.add(worker);
  return {
    ...systemThreadClock,
    client,
    replicaRoute: (cluster, settings) => replicaRoute(cluster, client, settings),
    worker: handleOf(worker),
    openPorts: () => new MessageChannel(),
    sendHello: (hello) => sendHello(worker, hello),
  };
}

/** Keeps the Worker's last events for later listeners, since it may end while their code loads. */
function handleOf(worker: Worker): WorkerHandle {
  const error = new Promise<unknown>((resolve) => worker.once('error', resolve));
  const exit = new Promise<number>((resolve) => worker.once('exit', resolve));
  return {
    once: (event: 'error' | 'exit', listener: (value: never) => void) =>
      ({ error, exit })[event].then((value) => listener(value as never)),
    terminate: () => worker.terminate(),
    unref: () => worker.unref(),
  };
}
