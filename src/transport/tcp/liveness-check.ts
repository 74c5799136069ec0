import { ByteReader, ByteWriter } from '../../base/index.ts';
import { encodeFrame, FrameKind } from '../../wire/index.ts';
import type { StartIdentity } from '../contract.ts';
import { readPosition, writePosition } from '../identity-codec.ts';

/** The uptime and store position of the process at the other end. */
export type Liveness = Pick<StartIdentity, 'uptimeMs' | 'position'>;

/** Receives the result of a probe: undefined if the process did not respond. */
type Done = (liveness: Liveness | undefined) => void;

interface Probe {
  readonly done: Done;
  readonly cancelTimer: () => void;
}

/**
 * Probes whether the process at the other end of a stream is alive. Arriving bytes do not prove
 * that: the operating system still sends what a process wrote before it exited.
 */
export class LivenessCheck {
  readonly #write: (frame: Uint8Array) => void;
  readonly #setTimer: (delayMs: number, callback: () => void) => () => void;
  readonly #probes = new Map<number, Probe>();
  #asked = 0;

  constructor(
    write: (frame: Uint8Array) => void,
    setTimer: (delayMs: number, callback: () => void) => () => void,
  ) {
    this.#write = write;
    this.#setTimer = setTimer;
  }

  /** A running process responds within `timeoutMs`, unless it is stalled. */
  ask(timeoutMs: number, done: Done): void {
    const number = ++this.#asked;
    const cancelTimer = this.#setTimer(timeoutMs, () => this.#end(number, undefined));
    this.#probes.set(number, { done, cancelTimer });
    this.#write(encodeFrame(FrameKind.ping, new ByteWriter().varint(number).finish()));
  }

  /** Completes the probe that a `pong` frame responds to. */
  onResponse(head: Uint8Array): void {
    const reader = new ByteReader(head);
    const [number, uptimeMs] = [reader.varint(), reader.varint()];
    this.#end(number, { uptimeMs, position: readPosition(reader) });
  }

  /** Fails all pending probes. Call it when the stream has closed. */
  over(): void {
    for (const number of this.#probes.keys()) this.#end(number, undefined);
  }

  #end(number: number, liveness: Liveness | undefined): void {
    const probe = this.#probes.get(number);
    if (probe === undefined) return;
    this.#probes.delete(number);
    probe.cancelTimer();
    probe.done(liveness);
  }
}

/**
 * Writes the response to a `ping` of `LivenessCheck`.
 * @throws MalformedBytesError
 */
export function writeResponse(writer: ByteWriter, probe: Uint8Array, liveness: Liveness): void {
  writer.varint(new ByteReader(probe).varint()).varint(Math.floor(liveness.uptimeMs));
  writePosition(writer, liveness.position);
}
