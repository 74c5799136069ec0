/** `Holdfast.start` with `thread`: starts the node in the program's Worker. */
import { MessageChannel, Worker } from 'node:worker_threads';
import { HoldfastError, type Logger } from '../../base/index.ts';
import { connectWith } from '../../client/connect.ts';
import type { RegistryOptions } from '../../client/index.ts';
import { registrySettings } from '../../client/values/settings.ts';
import { NodeLogger, type LogLevel } from '../../node/index.ts';
import { checkNotAborted } from '../../server/lifecycle/start-error.ts';
import { checkRealTimers } from '../../system/index.ts';
import { loggingTo } from '../client-log.ts';
import type { Stoppable } from '../node-stop.ts';
import type { HoldfastNode } from '../registry-node.ts';
import type { ShutdownOptions } from '../shutdown/options.ts';
import { systemThreadClock, type ProgramEnvironment } from './environment.ts';
import { sendHello } from './handshake.ts';
import { ThreadNode } from './thread-node.ts';
import { SERVE, WorkerLink } from './worker-link.ts';

/** A node on a thread of its own. All its other options go to `Holdfast.serveThread`. */
export interface ThreadOptions {
  /** A new Worker whose file calls `Holdfast.serveThread`. */
  readonly thread: Worker;
  /** Options for the node's `registry`. */
  readonly registry?: RegistryOptions;
  /**
   * Receives the lines of the node's log, and the warnings of its jobs and locks. A logger also
   * gets their `LogFields`. Absent: warnings and errors go to standard error.
   */
  readonly log?: ((level: LogLevel, line: string) => void) | Logger;
  /** Aborts a start that is still waiting. */
  readonly signal?: AbortSignal;
  /** Lets SIGTERM and SIGINT end the process: see `StartOptions.shutdown`. */
  readonly shutdown?: boolean | ShutdownOptions;
}

/** The Workers that were already given to `Holdfast.start`. Each may be used only once. */
const used = new WeakSet<Worker>();

export async function startThreadNode(options: ThreadOptions): Promise<HoldfastNode & Stoppable> {
  const { thread, log, signal } = options;
  checkRealTimers();
  const settings = registrySettings(options.registry ?? {});
  // Pass every line: the node's own logger has already filtered by level.
  const lines = new NodeLogger({ ...(log && { log }), logLevel: 'debug' });
  const environment = environmentWith(thread, lines);
  const link = new WorkerLink(environment, lines, log !== undefined);
  const node = new ThreadNode(environment, link, await link.start(signal), settings);
  if (signal?.aborted === true) await node.stop();
  checkNotAborted(signal);
  return node;
}

/** @throws HoldfastError `invalid-argument` unless the Worker is new */
export function environmentWith(worker: Worker, log: NodeLogger): ProgramEnvironment {
  if (!(worker instanceof Worker) || worker.threadId < 0 || used.has(worker)) {
    const rule = "a new Worker is expected, like new Worker(new URL('node.js', import.meta.url))";
    throw new HoldfastError('invalid-argument', `thread: ${rule}. ${SERVE}`);
  }
  used.add(worker);
  return {
    ...systemThreadClock,
    client: loggingTo(log),
    connect: connectWith,
    worker,
    openPorts: () => new MessageChannel(),
    sendHello: (hello) => sendHello(worker, hello),
  };
}
