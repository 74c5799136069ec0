/** What the code of the two threads takes from the runtime. A simulation replaces it. */
import type { MessageChannel } from 'node:worker_threads';
import { machineClock, systemTimers, type TimerSource } from '../../system/index.ts';
import type { ClientNodeEnvironment } from '../client-node.ts';
import type { Hello } from './contract.ts';

export interface ThreadClock {
  readonly timers: TimerSource;
  /** Monotonic time in whole ms. Unlike `performance.now()`, it has one origin on all threads. */
  sharedNow(): number;
  /** The total time of the machine's suspends, which `sharedNow` may leave out. */
  asleepMs?(): number;
}

export const systemThreadClock: ThreadClock = {
  timers: systemTimers,
  sharedNow: () => Number(process.hrtime.bigint() / 1_000_000n),
  asleepMs: machineClock.asleepMs,
};

/** The methods of a `Worker` that the program uses after the handshake. */
export interface WorkerHandle {
  once(event: 'error', listener: (error: unknown) => void): unknown;
  once(event: 'exit', listener: (code: number) => void): unknown;
  terminate(): unknown;
  unref(): void;
}

/** The environment of the program's thread. */
export interface ProgramEnvironment extends ThreadClock, ClientNodeEnvironment {
  readonly worker: WorkerHandle;
  readonly openPorts: () => MessageChannel;
  /** Sends the `Hello` to the Worker. Call the returned function when the start is over. */
  sendHello(hello: Hello): () => void;
}
