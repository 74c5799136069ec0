/** Long histories of registers whose verdict follows from how they are made. */
import type { Operation } from '../../../jepsen-lite/history/operation.ts';
import { randomOf, type Random } from './small-histories.ts';

export interface LongHistoryOptions {
  readonly operations: number;
  /** How many values are written; by default each write has a value of its own. */
  readonly values?: number;
  readonly clients?: number;
  readonly keys?: number;
}

const LONGEST_NS = 100_000;
/** The share of calls that never return. Half of these never take effect. */
const UNKNOWN = 0.01;

interface Planned {
  readonly operation: Operation;
  /** When the call takes effect; infinity if never. */
  readonly moment: number;
}

/**
 * Each call takes effect at one moment between its call and its return, so the history is
 * linearizable. Operations are sorted by the time of their calls.
 */
export function longHistory({
  operations,
  values,
  clients = 5,
  keys = 1,
}: LongHistoryOptions): Operation[] {
  const random = randomOf(operations);
  const free = Array.from({ length: clients }, (_, process) => ({ process, at: 0 }));
  let fresh = 0;
  const value = (): number => (values === undefined ? ++fresh : Math.floor(random() * values));
  const planned = Array.from({ length: operations }, (_, i): Planned => {
    const client = free[i % clients]!;
    const call = client.at + Math.floor(random() * LONGEST_NS);
    const moment = call + random() * LONGEST_NS;
    const end = Math.ceil(moment + random() * LONGEST_NS);
    const { process } = client;
    const key = `k${Math.floor(random() * keys)}`;
    const f = ['get', 'get', 'get', 'put', 'put', 'cas'][Math.floor(random() * 6)]!;
    const isOpen = f !== 'get' && random() < UNKNOWN;
    client.at = end + 1;
    if (isOpen) client.process += clients;
    const timing = isOpen
      ? ({ call, return: null, type: 'info' } as const)
      : ({ call, return: end, type: 'ok' } as const);
    const operation = { process, f, key, ...timing, output: null };
    const written = f === 'get' ? {} : { value: value() };
    return {
      operation: { ...operation, ...written },
      moment: isOpen && random() < 0.5 ? Infinity : moment,
    };
  });
  return carriedOut(planned, random).toSorted((a, b) => a.call - b.call);
}

/** Gives each operation its result, and each swap its expected value, mostly the right one. */
function carriedOut(planned: readonly Planned[], random: Random): Operation[] {
  const state = new Map<string, unknown>();
  return planned
    .toSorted((a, b) => a.moment - b.moment)
    .map(({ operation, moment }): Operation => {
      const { f, key = '', value, type } = operation;
      const now = state.get(key) ?? null;
      if (f === 'get') return { ...operation, output: now };
      const from = random() < 0.8 ? now : -1;
      const swaps = f === 'put' || from === now;
      if (moment !== Infinity && swaps) state.set(key, value);
      if (f === 'put') return operation;
      return { ...operation, value: [from, value], output: type === 'ok' ? swaps : null };
    });
}

/** Calls after the end of the history, one after another. */
export function afterwards(
  history: readonly Operation[],
  calls: readonly (readonly [f: string, key: string, value: unknown])[],
): Operation[] {
  const end = Math.max(...history.map((one) => one.return ?? one.call));
  return calls.map(([f, key, value], i): Operation => {
    const timing = { call: end + 2 * i + 1, return: end + 2 * i + 2, type: 'ok' } as const;
    const reported = f === 'get' ? { output: value } : { value, output: null };
    return { process: 1e6, f, key, ...timing, ...reported };
  });
}
