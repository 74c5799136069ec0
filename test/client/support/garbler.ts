import { MalformedBytesError } from '../../../src/base/index.ts';
import type { EndpointEvents, OpenEndpoint } from '../../../src/client/link/link.ts';
import { decodeResponse, encodeResponse, type Channel } from '../../../src/protocol/index.ts';
import { VirtualTime } from './virtual-time.ts';

/**
 * The version, kind and id of a response stay intact. Otherwise the client would ignore the rest.
 */
const KEPT_BYTES = 3;
const LARGEST_NUMBER = [255, 255, 255, 255, 255, 255, 255, 15];

/** Nodes whose responses are damaged at random offsets. They run in process, without sockets. */
export class Garbler {
  /** Share of the responses that are damaged. */
  share = 0;
  dials = 0;
  readonly #open: OpenEndpoint;
  readonly #dice: VirtualTime;

  constructor(open: OpenEndpoint, seed: number) {
    this.#open = open;
    this.#dice = new VirtualTime(seed);
  }

  readonly open: OpenEndpoint = (address, events) => {
    this.dials++;
    const channel: Channel = this.#open(address, {
      opened: (nodeId) => events.opened(nodeId),
      closed: (reason, code) => events.closed(reason, code),
      response: (response) => {
        this.#guard(channel, events, () => {
          events.response(decodeResponse(this.#garbled(encodeResponse(response))));
        });
      },
    });
    return channel;
  };

  /** Like `receiveFrames` over a socket: unreadable data ends the connection. */
  #guard(channel: Channel, events: EndpointEvents, work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof MalformedBytesError)) throw error;
      channel.close();
      events.closed(error.message);
    }
  }

  #garbled(bytes: Uint8Array): Uint8Array {
    const dice = this.#dice;
    if (dice.random() >= this.share) return bytes;
    const at = KEPT_BYTES + this.#below(bytes.length - KEPT_BYTES);
    const [before, after] = [bytes.subarray(0, at), bytes.subarray(at + 1)];
    switch (this.#below(4)) {
      case 0:
        return before;
      case 1:
        return Uint8Array.from([...before, ...LARGEST_NUMBER, ...after]);
      case 2:
        return Uint8Array.from([...before, 0, ...after]);
      default:
        return Uint8Array.from([...before, this.#below(256), ...after]);
    }
  }

  #below(limit: number): number {
    return Math.floor(this.#dice.random() * limit);
  }
}
