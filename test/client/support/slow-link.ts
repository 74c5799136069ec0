import type { OpenEndpoint } from '../../../src/client/link/link.ts';
import { encodeRequest, encodeResponse } from '../../../src/protocol/index.ts';
import type { VirtualTime } from './virtual-time.ts';

/** How often the receiver notices that part of a message has come. */
const PART_MS = 400;

/** One direction of a connection, on which messages wait for each other. */
class Line {
  readonly #time: VirtualTime;
  readonly #bytesPerMs: number;
  #freeAtMs = 0;

  constructor(time: VirtualTime, bytesPerMs: number) {
    this.#time = time;
    this.#bytesPerMs = bytesPerMs;
  }

  carry(bytes: Uint8Array, arrive: () => void, partHasCome: () => void): void {
    const now = this.#time.now();
    const fromMs = Math.max(now, this.#freeAtMs);
    this.#freeAtMs = fromMs + bytes.length / this.#bytesPerMs;
    for (let atMs = fromMs + PART_MS; atMs < this.#freeAtMs; atMs += PART_MS) {
      this.#time.setTimer(atMs - now, partHasCome);
    }
    this.#time.setTimer(this.#freeAtMs - now, arrive);
  }
}

/** Puts a link of this speed between a client and each node, with the liveness signals of both. */
export function slowLink(
  time: () => VirtualTime,
  bytesPerMs: number,
): (open: OpenEndpoint) => OpenEndpoint {
  return (open) => (address, events) => {
    const [up, down] = [new Line(time(), bytesPerMs), new Line(time(), bytesPerMs)];
    let isOpen = true;
    const ifOpen = (work: () => void) => (): void => {
      if (isOpen) work();
    };
    const channel = open(address, {
      opened: (nodeId) => events.opened(nodeId),
      closed: (reason, code) => events.closed(reason, code),
      response: (response) => {
        const arrive = ifOpen(() => events.response(response));
        const partHasCome = ifOpen(() => events.arriving?.());
        down.carry(encodeResponse(response), arrive, partHasCome);
      },
    });
    return {
      send: (request) => {
        const arrive = ifOpen(() => channel.send(request));
        const sign = { type: 'leader', id: 0, address } as const;
        up.carry(
          encodeRequest(request),
          arrive,
          ifOpen(() => events.response(sign)),
        );
      },
      close: () => {
        isOpen = false;
        channel.close();
      },
    };
  };
}
