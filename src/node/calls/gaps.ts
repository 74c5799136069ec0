/** The commands that an overloaded leader has rejected, and that their clients have not resent. */
import type { CommandNumber } from '../runtime/shedding.ts';

/** By then, what a client had sent before it learned of the rejection has arrived. */
const GAP_MS = 5_000;

export class Gaps {
  /** By session, the first rejected command. The later ones are rejected with it. */
  readonly #first = new Map<number, { readonly sequence: number; readonly untilMs: number }>();

  get isEmpty(): boolean {
    return this.#first.size === 0;
  }

  has(number: CommandNumber | undefined): boolean {
    if (number === undefined) return false;
    return number.sequence >= (this.#first.get(number.session)?.sequence ?? Infinity);
  }

  open({ session, sequence }: CommandNumber, nowMs: number): void {
    this.#first.set(session, { sequence, untilMs: nowMs + GAP_MS });
  }

  /** Notes an admitted command. If it lies in a gap, its client has begun again. */
  close(number: CommandNumber): void {
    if (this.has(number)) this.#first.delete(number.session);
  }

  forgetOld(nowMs: number): void {
    for (const [session, { untilMs }] of this.#first) {
      if (untilMs <= nowMs) this.#first.delete(session);
    }
  }
}
