/** Small histories of stores that break isolation in every way, a little or a lot. */
import type { Operation } from '../../../jepsen-lite/history/operation.ts';
import { after, type State, type Step } from './all-executions.ts';
import { oneOf, type Random } from './small-histories.ts';

const TYPES = ['ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'info', 'fail'] as const;
const NS_PER_MS = 1e6;

/** Times are whole milliseconds, so that many transactions touch. */
export function smallTransactions(random: Random): Operation[] {
  const below = (limit: number): number => Math.floor(random() * limit);
  const lists = oneOf(random, [0, 0.5, 1]);
  const keys = ['x', 'y', 'z'].slice(below(3)).map((key) => ({ key, isList: random() < lists }));
  const [stale, torn, wrong] = [0.7, 0.4, 0.3].map((share) => oneOf(random, [0, share, share / 3]));
  const states: State[] = [{}];
  const freeFrom: number[] = [];
  let written = 0;
  const history = Array.from({ length: 2 + below(5) }, (_, i): Operation => {
    const snapshot = random() < stale! ? oneOf(random, states) : states.at(-1)!;
    const steps: Step[] = [];
    for (let left = 1 + below(4); left > 0; left--) {
      const { key, isList } = oneOf(random, keys);
      if (random() < 0.5) {
        steps.push([isList ? 'append' : 'w', key, ++written]);
        continue;
      }
      const state = random() < torn! ? oneOf(random, states) : snapshot;
      const right = steps.reduce(after, state)[key] ?? [];
      const value = random() < wrong! ? spoiled(random, right, written) : [...right];
      steps.push(['r', key, isList ? value : (value.at(-1) ?? null)]);
    }
    const type = oneOf(random, TYPES);
    if (type === 'ok' || random() < (type === 'info' ? 0.7 : wrong!)) {
      // Each key may take the writes at another moment, which makes dirty writes.
      const isLate = states.length > 1 && random() < wrong!;
      const late = isLate ? overtaken(steps, states, oneOf(random, keys).key) : {};
      states.push({ ...steps.reduce(after, states.at(-1)!), ...late });
    }
    const call = Math.max(0, 2 * i - below(5));
    const end = type === 'info' ? Infinity : 2 * i + below(5);
    const free = freeFrom.findIndex((from) => from <= call);
    const process = free === -1 ? freeFrom.length : free;
    freeFrom[process] = end;
    const value = steps.map(([f, key, result]) => [f, key, f === 'r' ? null : result]);
    const times = { call: call * NS_PER_MS, return: type === 'info' ? null : end * NS_PER_MS };
    return { process, f: 'txn', value, ...times, type, output: type === 'ok' ? steps : null };
  });
  const shuffled = history.map((one) => ({ one, rank: random() }));
  return shuffled.toSorted((a, b) => a.rank - b.rank).map(({ one }) => one);
}

/** The key as if these steps had come before those of the transaction before. */
function overtaken(steps: readonly Step[], states: readonly State[], key: string): State {
  const [older, newer] = states.slice(-2).map((state) => state[key] ?? []);
  const own = steps.reduce(after, states.at(-2)!)[key] ?? [];
  return { [key]: [...own, ...newer!.filter((one) => !older!.includes(one))] };
}

/** Drops, adds or moves an element. An added one may be of another key, or not yet written. */
function spoiled(random: Random, value: readonly number[], written: number): number[] {
  const at = Math.floor(random() * value.length);
  return oneOf(random, [
    value.slice(0, -1),
    value.toSpliced(at, 1),
    [...value, 1 + Math.floor(random() * (written + 3))],
    [...value.toSpliced(at, 1), ...value.slice(at, at + 1)],
  ]);
}

/** Concurrent transactions over registers, whose reads leave the order of most writes open. */
export function blindWrites(random: Random): Operation[] {
  const keys = ['w', 'x', 'y', 'z'];
  const plans = Array.from({ length: 7 }, () => keys.map(() => random()));
  return plans.map((plan, process): Operation => {
    const output = keys.flatMap((key, k): Step[] => {
      if (plan[k]! < 0.35) return [['w', key, process]];
      const writers = [...plans.keys()].filter((i) => i < process && plans[i]![k]! < 0.35);
      return plan[k]! < 0.75 && writers.length > 0 ? [['r', key, oneOf(random, writers)]] : [];
    });
    const call = random() * NS_PER_MS;
    return {
      process,
      f: 'txn',
      value: output,
      call,
      return: call + random() * NS_PER_MS,
      type: 'ok',
      output,
    };
  });
}
