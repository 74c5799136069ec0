/** What the code of the two threads takes from the runtime. A simulation replaces it. */
import type { MessageChannel } from 'node:worker_threads';
import type { OwnCluster } from '../../client/cluster-route.ts';
import type { ClientEnvironment } from '../../client/index.ts';
import type { Route } from '../../client/link/link.ts';
import type { RetryingLink } from '../../client/link/retrying-link.ts';
import type { RegistrySettings } from '../../client/values/settings.ts';
import { machineClock, systemTimers, type TimerSource } from '../../system/index.ts';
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

export interface ThreadRoute extends Route {
  readonly link: RetryingLink;
}

/** The environment of the program's thread. */
export interface ProgramEnvironment extends ThreadClock {
  readonly client: ClientEnvironment;
  /** Returns the route of a replica's client, which dials the other replicas itself. */
  readonly replicaRoute: (cluster: OwnCluster, settings: RegistrySettings) => ThreadRoute;
  readonly worker: WorkerHandle;
  readonly openPorts: () => MessageChannel;
  /** Sends the `Hello` to the Worker. Call the returned function when the start is over. */
  sendHello(hello: Hello): () => void;
}
