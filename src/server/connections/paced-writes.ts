/**
 * Spreads writes to client sockets over iterations of the event loop.
 *
 * Each write is a system call that may wake a client, which takes up to 50 us. A change that
 * thousands of clients watch would block the node for as many writes. So after a few milliseconds
 * the remaining writes are deferred. New writes go first: a response to a client without deferred
 * writes does not wait until all other clients are notified.
 */
import { nextTick, setImmediate } from '../../system/index.ts';

const WRITING_MS = 5;

type Write = () => void;

export class PacedWrites {
  readonly #now: () => number;
  #due: Write[] = [];
  #late: Write[] = [];
  #firstDueAt = -Infinity;

  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * Schedules a socket write for the next tick, or a later iteration if the time budget runs out.
   */
  readonly addWrite = (write: Write): void => {
    if (this.#due.push(write) > 1) return;
    this.#firstDueAt = this.#now();
    nextTick(this.#writeDue);
  };

  /** Whether a socket may be written before its scheduled write: for `WRITING_MS` of each tick. */
  get allowsEarlyWrite(): boolean {
    return this.#now() < this.#firstDueAt + WRITING_MS;
  }

  readonly #writeDue = (): void => {
    const writes = this.#due;
    this.#due = [];
    this.#write(writes);
  };

  readonly #writeLate = (): void => {
    const writes = this.#late;
    this.#late = [];
    this.#write(writes);
  };

  /** Runs writes for up to `WRITING_MS`, and defers the rest to the next event loop iteration. */
  #write(writes: readonly Write[]): void {
    const until = this.#now() + WRITING_MS;
    let done = 0;
    do writes[done++]!();
    while (done < writes.length && this.#now() < until);
    if (done === writes.length) return;
    if (this.#late.length === 0) setImmediate(this.#writeLate);
    this.#late = [...this.#late, ...writes.slice(done)];
  }
}
