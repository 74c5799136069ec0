/** One direction of one proxied connection. */
import type { Socket } from 'node:net';
import type { LinkConditions } from './link-conditions.ts';

/** While this many bytes are held back, no more are read from the source. */
const MAX_HELD_BYTES = 1 << 20;

interface Chunk {
  readonly dueMs: number;
  /** The chunk's bytes; undefined marks the end of the stream. */
  readonly bytes: Buffer | undefined;
}

/**
 * How to damage the next chunk: `frame` breaks the connection in its middle, and `corrupt` flips a
 * bit.
 */
export type StreamFault = 'frame' | 'corrupt';

export interface PipeParts {
  readonly source: Socket;
  readonly sink: Socket;
  readonly conditions: LinkConditions;
  readonly random: () => number;
  /** Closes both ends of the connection. */
  readonly breakOff: () => void;
}

export class Pipe {
  readonly #parts: PipeParts;
  readonly #forget: () => void;
  #chunks: Chunk[] = [];
  #heldBytes = 0;
  #lastDueMs = 0;
  #timer: NodeJS.Timeout | undefined = undefined;
  #isFull = false;
  #isOver = false;
  /** How to corrupt the next chunk. */
  spoiling: StreamFault | undefined = undefined;

  constructor(parts: PipeParts) {
    this.#parts = parts;
    const { source, sink, conditions } = parts;
    source.on('data', (bytes: Buffer) => this.#take(bytes));
    source.on('close', () => this.#take(undefined));
    sink.on('drain', () => {
      this.#isFull = false;
      this.#pass();
    });
    this.#forget = conditions.onChange(() => this.#pass());
  }

  end(): void {
    this.#isOver = true;
    this.#chunks = [];
    this.#forget();
    clearTimeout(this.#timer);
  }

  #take(bytes: Buffer | undefined): void {
    if (this.#isOver) return;
    const { source, conditions, random } = this.#parts;
    const { slowMs, noise, bytesPerMs } = conditions;
    const length = bytes?.length ?? 0;
    const delayMs = slowMs + noise.delayMs * random() + length / bytesPerMs;
    if (slowMs > 0) conditions.hits.slow += 1;
    if (noise.delayMs > 0) conditions.hits.weather += 1;
    this.#lastDueMs = Math.max(performance.now() + delayMs, this.#lastDueMs);
    this.#chunks.push({ dueMs: this.#lastDueMs, bytes });
    this.#heldBytes += length;
    if (this.#heldBytes > MAX_HELD_BYTES) source.pause();
    this.#pass();
  }

  /** Forwards the chunks that are due. */
  #pass(): void {
    const { conditions, source } = this.#parts;
    clearTimeout(this.#timer);
    if (conditions.isCut && this.#chunks.length > 0) conditions.hits.cut += 1;
    while (!this.#isOver && !this.#isFull && !conditions.isCut) {
      const [chunk] = this.#chunks;
      if (chunk === undefined) break;
      const leftMs = chunk.dueMs - performance.now();
      if (leftMs > 0) {
        this.#timer = setTimeout(() => this.#pass(), Math.ceil(leftMs));
        break;
      }
      this.#chunks.shift();
      this.#heldBytes -= chunk.bytes?.length ?? 0;
      this.#deliver(chunk.bytes);
    }
    if (this.#heldBytes <= MAX_HELD_BYTES / 2) source.resume();
  }

  #deliver(bytes: Buffer | undefined): void {
    const { sink, conditions, random, breakOff } = this.#parts;
    if (bytes === undefined) {
      breakOff();
      return;
    }
    const { loss, corrupt } = conditions.noise;
    const spoiling = this.spoiling;
    this.spoiling = undefined;
    const cause = spoiling === undefined ? 'weather' : 'spoiled';
    if (spoiling === 'frame' || random() < loss) {
      conditions.hits[cause] += 1;
      sink.write(bytes.subarray(0, Math.floor(bytes.length * random())));
      breakOff();
      return;
    }
    if (spoiling === 'corrupt' || random() < corrupt) {
      conditions.hits[cause] += 1;
      flipBit(bytes, random);
    }
    this.#isFull = !sink.write(bytes);
  }
}

function flipBit(bytes: Buffer, random: () => number): void {
  const at = Math.floor(random() * bytes.length);
  bytes[at]! ^= 1 << Math.floor(random() * 8);
}
