/** The conditions for one direction of a link; they can change while bytes are in transit. */

interface NetworkNoise {
  /** The maximum random delay of a chunk, in ms. Chunks stay in order. */
  readonly delayMs: number;
  /** The probability that the connection breaks in the middle of a chunk. */
  readonly loss: number;
  /** Probability that a bit of the chunk is flipped. */
  readonly corrupt: number;
}

const NO_NOISE: NetworkNoise = { delayMs: 0, loss: 0, corrupt: 0 };

export class LinkConditions {
  /** How often each kind of fault has held back, delayed or corrupted bytes. */
  readonly hits: Record<'cut' | 'slow' | 'weather' | 'spoiled', number> = {
    cut: 0,
    slow: 0,
    weather: 0,
    spoiled: 0,
  };
  /** The number of active cuts. A cut link holds bytes back, as TCP does while it retransmits. */
  #cuts = 0;
  #slowMs = 0;
  #noise = NO_NOISE;
  #bytesPerMs = Infinity;
  readonly #listeners = new Set<() => void>();

  get isCut(): boolean {
    return this.#cuts > 0;
  }

  get slowMs(): number {
    return this.#slowMs;
  }

  get noise(): NetworkNoise {
    return this.#noise;
  }

  get bytesPerMs(): number {
    return this.#bytesPerMs;
  }

  /** Cuts may overlap: a link that was cut twice must be healed twice. */
  cut(): void {
    this.#cuts += 1;
  }

  heal(): void {
    this.#cuts = Math.max(0, this.#cuts - 1);
    this.#changed();
  }

  /** Delays every chunk by this much. */
  slow(delayMs: number, bytesPerMs: number = Infinity): void {
    this.#slowMs = delayMs;
    this.#bytesPerMs = bytesPerMs;
    this.#changed();
  }

  /** Makes the link unreliable; undefined ends that. */
  setNoise(noise: NetworkNoise | undefined): void {
    this.#noise = noise ?? NO_NOISE;
    this.#changed();
  }

  healAll(): void {
    this.#cuts = 0;
    this.#noise = NO_NOISE;
    this.slow(0);
  }

  /** Calls `listener` when the conditions change. Returns a function that removes it. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }
}
