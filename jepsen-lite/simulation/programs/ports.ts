/** Simulated `MessagePort`s between the threads of one process. */
import { EventEmitter } from 'node:events';
import type { MessageChannel } from 'node:worker_threads';
import type { ProgramThread } from './thread.ts';

/** The time that a message takes to the other thread. It is constant, so messages keep order. */
export const PORT_DELAY_MS = 0.05;

export class SimulatedPort extends EventEmitter {
  /** The thread that gets this port's events. A transfer changes it. */
  owner: ProgramThread;
  #other: SimulatedPort = this;
  #isClosed = false;

  constructor(owner: ProgramThread) {
    super();
    this.owner = owner;
  }

  static pair(owner: ProgramThread): readonly [SimulatedPort, SimulatedPort] {
    const [one, other] = [new SimulatedPort(owner), new SimulatedPort(owner)];
    one.#other = other;
    other.#other = one;
    return [one, other];
  }

  postMessage(message: unknown, transferred: readonly SimulatedPort[] = []): void {
    if (this.#isClosed) return;
    for (const port of transferred) port.owner = this.#other.owner;
    // Only bytes are copied: the senders do not change their other messages.
    this.#other.#deliver('message', message instanceof Uint8Array ? Buffer.from(message) : message);
  }

  /** Does nothing: no simulated port keeps a process alive. */
  unref(): void {}

  /** Closes both ports. Each gets the messages that were sent before, and then `close`. */
  close(): void {
    if (this.#isClosed) return;
    for (const port of [this, this.#other]) {
      port.#isClosed = true;
      port.#deliver('close');
    }
  }

  #deliver(event: 'message' | 'close', message?: unknown): void {
    this.owner.world.after(PORT_DELAY_MS, () => this.owner.run(() => this.emit(event, message)));
  }
}

/** Two ports with the type of Node.js, of which they have the methods that Holdfast calls. */
export function asChannel([port1, port2]: readonly SimulatedPort[]): MessageChannel {
  return { port1, port2 } as unknown as MessageChannel;
}
