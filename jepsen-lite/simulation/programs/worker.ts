/**
 * A node in a Worker. The code of both threads is the real one, over simulated ports and clocks.
 * The handshake through `parentPort` is left out.
 */
import { EventEmitter } from 'node:events';
import type { MessageChannel } from 'node:worker_threads';
import type { Hello } from '../../../src/embed/thread/contract.ts';
import type { ProgramEnvironment, ThreadClock } from '../../../src/embed/thread/environment.ts';
import { NodeHost, type ServedNode } from '../../../src/embed/thread/node-host.ts';
import { ThreadNode } from '../../../src/embed/thread/thread-node.ts';
import { WorkerLink } from '../../../src/embed/thread/worker-link.ts';
import { NodeLogger } from '../../../src/node/index.ts';
import { channelsTo, embeddedNode, HAND_OVER_MS, MemberReplica, STOP_TIMEOUT_MS } from './nodes.ts';
import type { HostedNode, HostedParts } from './nodes.ts';
import { asChannel, PORT_DELAY_MS, SimulatedPort } from './ports.ts';
import type { ProgramThread } from './thread.ts';

export interface WorkerParts extends HostedParts {
  /** The program's thread; `thread` is the Worker's. */
  readonly program: ProgramThread;
  /** Connects the replica's own client, on the Worker's thread. */
  readonly connectInWorker: HostedParts['connect'];
  readonly isReplica: boolean;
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
  async start(): Promise<HostedNode> {
    const { program, connect, settings } = this.#parts;
    const environment: ProgramEnvironment = {
      ...clockOf(program),
      client: program,
      connect,
      worker: this,
      openPorts: () => this.#openPorts(),
      sendHello: (hello) => {
        this.#serve(hello);
        return () => {};
      },
    };
    const log = new NodeLogger({ log: (level, line) => program.log(level, line) });
    const link = new WorkerLink(environment, log, false);
    // A read would block in real time. Without peers, the program opens no socket for a detour.
    const read = link.read.bind(link);
    link.read = (name) => (name === 'peers' ? undefined : read(name));
    return new ThreadNode(environment, link, await link.start(undefined), settings);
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
    const { thread, electionTimeoutMs } = this.#parts;
    for (const port of [hello.calls, hello.reads] as unknown[]) {
      if (port instanceof SimulatedPort) port.owner = thread;
    }
    const options = { settings: { electionTimeoutMs, stopTimeoutMs: STOP_TIMEOUT_MS } };
    const start = (): Promise<ServedNode> => Promise.resolve(this.#served());
    thread.run(() => new NodeHost(clockOf(thread), hello, options, start).announce());
  }

  #served(): ServedNode {
    const parts = { ...this.#parts, connect: this.#parts.connectInWorker };
    if (parts.isReplica) return { node: new MemberReplica(parts), handOverMs: HAND_OVER_MS };
    const server = { service: { openChannel: channelsTo(parts) } };
    return { node: embeddedNode(parts), server } as unknown as ServedNode;
  }
}
