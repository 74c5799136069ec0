/**
 * A node in a Worker. The code of both threads is the real one, over simulated ports and clocks.
 * The handshake through `parentPort` is left out.
 */
import { EventEmitter } from 'node:events';
import type { MessageChannel } from 'node:worker_threads';
import type { Backend } from '../../../src/embed/backends/backend.ts';
import { BackendHost } from '../../../src/embed/thread/backend-host.ts';
import type { Hello } from '../../../src/embed/thread/contract.ts';
import type { ProgramEnvironment, ThreadClock } from '../../../src/embed/thread/environment.ts';
import { openInWorker, type WorkerBackend } from '../../../src/embed/thread/worker-backend.ts';
import { defaultSettings, NodeLogger } from '../../../src/node/index.ts';
import { CLUSTER_NAME } from '../application.ts';
import type { HostedParts } from './nodes.ts';
import { asChannel, PORT_DELAY_MS, SimulatedPort } from './ports.ts';
import type { ProgramThread } from './thread.ts';

export interface WorkerParts extends Pick<HostedParts, 'thread' | 'settings' | 'connect'> {
  /** The program's thread, on which `connect` works; `thread` is the Worker's. */
  readonly program: ProgramThread;
  readonly backend: Backend;
  readonly electionTimeoutMs: number;
  /** Ends the node, since the program has terminated the Worker. */
  readonly terminate: () => void;
}

function clockOf({ timers, world }: ProgramThread): ThreadClock {
  return { timers, sharedNow: () => Math.floor(world.now) };
}

export class SimulatedWorker extends EventEmitter {
  readonly #parts: WorkerParts;
  readonly #ports: SimulatedPort[] = [];

  constructor(parts: WorkerParts) {
    super();
    this.#parts = parts;
  }

  /** Does what `Holdfast.start` does with the option `thread`. */
  start(): Promise<WorkerBackend> {
    const { program, connect, settings } = this.#parts;
    const environment: ProgramEnvironment = {
      ...clockOf(program),
      client: program,
      replicaRoute: ({ own }) => connect(own),
      worker: this,
      openPorts: () => this.#openPorts(),
      sendHello: (hello) => {
        this.#serve(hello);
        return () => {};
      },
    };
    const log = new NodeLogger({ log: (level, line) => program.log(level, line) });
    const events = { signal: new AbortController().signal, hosts: () => undefined };
    return openInWorker({ thread: environment, settings, log }, events);
  }

  terminate(): void {
    this.#parts.terminate();
  }

  /** Does nothing: no simulated thread keeps a process alive. */
  unref(): void {}

  /** Called when the node has ended: the Worker's ports close, and it exits. */
  died(): void {
    const { thread, program } = this.#parts;
    thread.end();
    for (const port of this.#ports) port.close();
    program.world.after(PORT_DELAY_MS, () => program.run(() => this.emit('exit', 1)));
  }

  #openPorts(): MessageChannel {
    const ports = SimulatedPort.pair(this.#parts.program);
    this.#ports.push(...ports);
    return asChannel(ports);
  }

  /** Does what `Holdfast.serveThread` does with the `Hello`. */
  #serve(hello: Hello): void {
    const { thread, backend, electionTimeoutMs } = this.#parts;
    for (const port of [hello.calls, hello.reads] as unknown[]) {
      if (port instanceof SimulatedPort) port.owner = thread;
    }
    const settings = { ...defaultSettings, electionTimeoutMs };
    const server = { clusterName: CLUSTER_NAME, settings, machines: [], tls: undefined };
    const setup = { server, registry: this.#parts.settings };
    const log = new NodeLogger({ log: (level, line) => thread.log(level, line) });
    const hosted = { backend, setup, log, environment: thread };
    thread.run(() => void new BackendHost(clockOf(thread), hello, () => hosted));
  }
}
