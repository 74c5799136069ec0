/** Clients run transactions over one store, whose isolation is known. */
import type { Operation } from '../../../jepsen-lite/history/operation.ts';
import type { Random } from './small-histories.ts';

export interface StoreOptions {
  readonly transactions: number;
  readonly clients: number;
  readonly keys: number;
  /**
   * `serial`: a transaction commits only if nothing that it touched has changed. `snapshot`: only
   * what it wrote counts. `committed`: each read shows the latest commit, and all commit.
   */
  readonly isolation: 'serial' | 'snapshot' | 'committed';
  readonly hasLists: boolean;
  /** The shares of transactions that commit without a response, and that abort. */
  readonly unknown?: number;
  readonly aborted?: number;
}

type Step = readonly [string, string, unknown];
type State = Map<string, unknown>;

interface Running {
  readonly process: number;
  readonly call: number;
  readonly snapshot: State;
  readonly own: State;
  readonly steps: Step[];
  left: number;
}

const NS_PER_MS = 1e6;

export function runTransactions(random: Random, options: StoreOptions): Operation[] {
  const { transactions, clients, keys, isolation, hasLists } = options;
  const { unknown = 0, aborted = 0 } = options;
  const store: State = new Map();
  const changed = new Map<string, number>();
  const running: (Running | undefined)[] = Array.from({ length: clients });
  const history: Operation[] = [];
  let [now, begun, written] = [0, 0, 0];
  const below = (limit: number): number => Math.floor(random() * limit);
  const seen = ({ own, snapshot }: Running, key: string): unknown => {
    const others = (isolation === 'committed' ? store : snapshot).get(key);
    if (!hasLists) return own.has(key) ? own.get(key) : (others ?? null);
    return [...((others ?? []) as number[]), ...((own.get(key) ?? []) as number[])];
  };
  const begin = (process: number): Running => {
    const left = 1 + below(3);
    return { process, call: now, snapshot: new Map(store), own: new Map(), steps: [], left };
  };
  const step = (one: Running): void => {
    one.left--;
    const key = `k${below(keys)}`;
    if (random() < 0.5) {
      one.steps.push(['r', key, seen(one, key)]);
      return;
    }
    const value = ++written;
    one.steps.push([hasLists ? 'append' : 'w', key, value]);
    const before = (one.own.get(key) ?? []) as number[];
    one.own.set(key, hasLists ? [...before, value] : value);
  };
  const end = ({ process, call, own, steps }: Running): Operation => {
    const touched = isolation === 'serial' ? steps.map(([, key]) => key) : [...own.keys()];
    const conflicts = touched.some((key) => (changed.get(key) ?? 0) > call);
    const fails = random() < aborted || (isolation !== 'committed' && conflicts);
    for (const [key, value] of fails ? [] : own) {
      const before = (store.get(key) ?? []) as number[];
      store.set(key, hasLists ? [...before, ...(value as number[])] : value);
      changed.set(key, now);
    }
    const type = fails ? 'fail' : random() < unknown ? 'info' : 'ok';
    const value = steps.map(([f, key, result]) => [f, key, f === 'r' ? null : result]);
    const times = { call: call * NS_PER_MS, return: type === 'info' ? null : now * NS_PER_MS };
    return { process, f: 'txn', value, ...times, type, output: type === 'ok' ? steps : null };
  };
  while (begun < transactions || running.some((one) => one !== undefined)) {
    now++;
    const process = below(clients);
    const one = running[process];
    if (one === undefined && begun < transactions) {
      running[process] = begin(begun++);
    } else if (one !== undefined && one.left > 0) {
      step(one);
    } else if (one !== undefined) {
      running[process] = undefined;
      history.push(end(one));
    }
  }
  return history;
}
