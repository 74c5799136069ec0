/**
 * One direction of a client's connection: bytes are delayed, and may end in the middle of a frame.
 */
import { FrameDecoder, WireError, type Frame } from '../../src/wire/index.ts';
import { MalformedBytesError } from '../../src/base/index.ts';
import { withFlippedBit } from './frame-bytes.ts';
import type { SimulatedProcess } from './process-clock.ts';
import type { World } from './world.ts';

/** A fault for the next frame: `frame` cuts it short, and `corrupt` flips one of its bits. */
export type FrameFault = 'frame' | 'corrupt';

const RETRANSMIT_MS = 200;

export interface StreamOptions {
  readonly world: World;
  readonly random: () => number;
  readonly latencyMs: () => number;
  readonly receiver: SimulatedProcess;
  /** Whether a partition holds the bytes back now. */
  readonly isCut?: () => boolean;
  readonly frame: (frame: Frame) => void;
  /** Called when the stream has ended, with the reason. */
  readonly broken: (reason: string) => void;
  /** Called if the receiver has accepted a damaged frame. */
  readonly acceptedDamage: () => void;
}

export class ClientStream {
  readonly #options: StreamOptions;
  readonly #decoder = new FrameDecoder({ maxFrameBytes: Number.MAX_SAFE_INTEGER });
  #lastArrivalMs = 0;
  #isOver = false;
  /** The arrivals that a partition has held back, in their order. */
  readonly #held: (() => void)[] = [];
  fault: FrameFault | undefined = undefined;
  /** Nothing arrives before this time. */
  silentUntilMs = 0;

  constructor(options: StreamOptions) {
    this.#options = options;
  }

  end(): void {
    this.#isOver = true;
  }

  send(bytes: Uint8Array): void {
    const { random } = this.#options;
    const { fault } = this;
    this.fault = undefined;
    if (fault === 'frame') {
      const part = bytes.subarray(0, 1 + Math.floor(random() * (bytes.length - 1)));
      this.#carry(() => this.#cutAfter(part));
    } else if (fault === 'corrupt') {
      const damaged = withFlippedBit(bytes, random());
      this.#carry(() => this.#receive(damaged, true));
    } else {
      this.#carry(() => this.#receive(bytes, false));
    }
  }

  /** Runs `arrive` at the receiver, after everything that was sent before. */
  #carry(arrive: () => void): void {
    const { world, latencyMs } = this.#options;
    const at = Math.max(this.#lastArrivalMs, this.silentUntilMs, world.now + latencyMs());
    this.#lastArrivalMs = at;
    world.at(at, () => {
      if (this.#held.push(arrive) === 1) this.#deliver();
    });
  }

  #deliver(): void {
    const { world, receiver, isCut } = this.#options;
    if (this.#isOver) return;
    if (isCut?.() === true) return world.after(RETRANSMIT_MS, () => this.#deliver());
    for (const arrive of this.#held.splice(0)) receiver.run(() => this.#isOver || arrive());
  }

  #receive(bytes: Uint8Array, isDamaged: boolean): void {
    try {
      this.#decoder.push(bytes);
      const frame = this.#decoder.next();
      if (frame === undefined) {
        // With a damaged length, the receiver waits for bytes that never come.
        this.#options.broken('a frame that waits for its end');
        return;
      }
      if (isDamaged) this.#options.acceptedDamage();
      this.#options.frame(frame);
    } catch (error) {
      if (!(error instanceof WireError || error instanceof MalformedBytesError)) throw error;
      this.#options.broken(error.message);
    }
  }

  #cutAfter(part: Uint8Array): void {
    try {
      this.#decoder.push(part);
      this.#decoder.next();
      this.#decoder.end();
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#options.broken(error.message);
    }
  }
}
