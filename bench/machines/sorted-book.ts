/** An order book whose sides are `SortedMap`s: the best price first, and then the oldest order. */
import { defineStateMachine, SortedMap } from '../../src/index.ts';
import type { Command, OrderBook } from './order-flow.ts';

/** Prices of buyers are negative, so that the highest one comes first. */
type OrderKey = [price: number, id: number];

export const sortedBook: OrderBook = defineStateMachine({
  state: () => ({
    bids: new SortedMap<OrderKey, number>(),
    asks: new SortedMap<OrderKey, number>(),
  }),
  apply({ bids, asks }, { id, side, price, amount: offered }: Command): number | boolean {
    const [own, other, sign] = side === 'buy' ? [bids, asks, -1] : [asks, bids, 1];
    if (offered === 0) return own.delete([sign * price, id]);
    let amount = offered;
    let paid = 0;
    while (amount > 0) {
      const best = other.first();
      if (best === undefined || best[0][0] > -sign * price) break;
      const [key, rest] = best;
      const part = Math.min(amount, rest);
      amount -= part;
      paid += part * Math.abs(key[0]);
      if (part === rest) other.delete(key);
      else other.set(key, rest - part);
    }
    if (amount > 0) own.set([sign * price, id], amount);
    return paid;
  },
});
