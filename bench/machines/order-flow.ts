/** Random orders around a price, the same each time. */
import type { StateMachineDefinition } from '../../src/index.ts';

export interface Command {
  readonly id: number;
  readonly side: 'buy' | 'sell';
  readonly price: number;
  /** 0 withdraws the order. */
  readonly amount: number;
}

/** A command's result is the amount paid, or whether there was an order to withdraw. */
export type OrderBook = StateMachineDefinition<
  Command,
  number | boolean,
  undefined,
  unknown,
  never
>;

const MIDDLE = 10_000;
const SPREAD = 1_000;
/** Offers may cross the middle price by this much, and are then matched. */
const OVERLAP = 3;
const MOST = 100;
/** The percentage of commands that place an order; the others withdraw one. */
const OFFERS = 55;

export class OrderFlow {
  #seed = 7;
  #id = 0;
  readonly #open: Command[] = [];

  offer(): Command {
    const side = this.#random(2) === 0 ? 'buy' : 'sell';
    // Most are near the middle.
    const away = Math.floor((this.#random(SPREAD) * this.#random(SPREAD)) / SPREAD) - OVERLAP;
    const price = MIDDLE + (side === 'buy' ? -away : away);
    this.#id += 1;
    const command: Command = { id: this.#id, side, price, amount: 1 + this.#random(MOST) };
    this.#open.push(command);
    return command;
  }

  next(): Command {
    if (this.#random(100) < OFFERS) return this.offer();
    const at = this.#random(this.#open.length);
    const order = this.#open[at]!;
    this.#open[at] = this.#open.at(-1)!;
    this.#open.pop();
    return { ...order, amount: 0 };
  }

  #random(below: number): number {
    this.#seed = (Math.imul(this.#seed, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((this.#seed / 2 ** 32) * below);
  }
}
