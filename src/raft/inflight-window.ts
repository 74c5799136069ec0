/**
 * Flow control for one follower: its unacknowledged appends, limited in number and in bytes.
 * Depends on no role, log or message.
 */
import { invariant } from '../base/index.ts';
import type { LogIndex } from './types.ts';

export class InflightWindow {
  readonly #maxMessages: number;
  readonly #maxBytes: number;
  /** The last index and the size of each message in flight, oldest first, from `#head` on. */
  #lastIndexes: LogIndex[] = [];
  #sizes: number[] = [];
  #head = 0;
  #bytes = 0;

  constructor(maxMessages: number, maxBytes: number) {
    this.#maxMessages = maxMessages;
    this.#maxBytes = maxBytes;
  }

  get messages(): number {
    return this.#sizes.length - this.#head;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Whether a limit is reached. The last message added may overshoot the byte limit; otherwise a
   * large entry could never be sent.
   */
  get full(): boolean {
    return this.messages >= this.#maxMessages || this.#bytes >= this.#maxBytes;
  }

  add(lastIndex: LogIndex, bytes: number): void {
    invariant(!this.full, 'append beyond the in-flight limit', { lastIndex });
    this.#lastIndexes.push(lastIndex);
    this.#sizes.push(bytes);
    this.#bytes += bytes;
  }

  /** Frees the messages that are acknowledged through `index`. */
  freeThrough(index: LogIndex): void {
    while (this.#head < this.#sizes.length && this.#lastIndexes[this.#head]! <= index) {
      this.#bytes -= this.#sizes[this.#head]!;
      this.#head++;
    }
    if (this.#head >= this.#maxMessages) {
      this.#lastIndexes = this.#lastIndexes.slice(this.#head);
      this.#sizes = this.#sizes.slice(this.#head);
      this.#head = 0;
    }
  }

  reset(): void {
    this.#lastIndexes = [];
    this.#sizes = [];
    this.#head = 0;
    this.#bytes = 0;
  }
}
