/** The built-in workloads: the calls that clients generate for each model that has one. */
import type { RandomSource } from '../simulation/random.ts';
import type { Call } from './clients/connection.ts';
import type { Plan, PlanStep } from './plan.ts';

/**
 * Generates the calls for one model. All clients of a run share one generator, so that no value is
 * written twice.
 */
export interface Calls {
  /** A random call. */
  next(dice: RandomSource): Call;
  /** A write and the read that has to show it, for a new key. */
  probe(): readonly [read: Call, write: Call];
  /** Reads of everything that was written. */
  all(): readonly Call[];
  /**
   * Returns a compare-and-swap of the value that `write` has just written; undefined if clients
   * have no `cas`.
   */
  swap?(write: Call): Call | undefined;
}

/** The number of keys in use at a time, and the number of calls on each. */
const KEYS = 4;
const CALLS_PER_KEY = 150;

/** Rotates the keys, since short histories per key are quick to check. */
class Keys {
  #made = 0;
  #used = 0;
  #probes = 0;

  next(dice: RandomSource): string {
    if (this.#used++ % CALLS_PER_KEY === 0) this.#made += 1;
    return `key-${Math.max(1, this.#made - dice.below(KEYS))}`;
  }

  /** A key that no other call uses. */
  own(): string {
    return `probe-${++this.#probes}`;
  }

  get all(): readonly string[] {
    return [
      ...Array.from({ length: this.#probes }, (_, i) => `probe-${i + 1}`),
      ...Array.from({ length: this.#made }, (_, i) => `key-${i + 1}`),
    ];
  }
}

class Values {
  #last = 0;

  next(): string {
    return String(++this.#last);
  }
}

type CreateCalls = (further: readonly string[]) => Calls;

const register: CreateCalls = (further) => {
  const keys = new Keys();
  const values = new Values();
  /** For each key, the value written last, which the next compare-and-swap expects. */
  const latest = new Map<string, string>();
  const write = (key: string): Call => {
    const value = values.next();
    latest.set(key, value);
    return { f: 'put', key, value };
  };
  const draw: Readonly<Record<string, (key: string) => Call>> = {
    cas: (key) => ({ f: 'cas', key, value: [latest.get(key) ?? '0', write(key).value] }),
    delete: (key) => ({ f: 'delete', key }),
  };
  return {
    next(dice) {
      const key = keys.next(dice);
      const f = dice.chance(0.2) && further.length > 0 ? dice.pick(further) : '';
      if (draw[f] !== undefined) return draw[f](key);
      return dice.chance(0.5) ? { f: 'get', key } : write(key);
    },
    probe() {
      const key = keys.own();
      return [{ f: 'get', key }, write(key)];
    },
    all: () => keys.all.map((key) => ({ f: 'get', key })),
    swap: ({ key }) => (further.includes('cas') ? draw['cas']!(key!) : undefined),
  };
};

const READ_SHARE = 0.1;

const set: CreateCalls = () => {
  const values = new Values();
  const add = (): Call => ({ f: 'add', value: values.next() });
  const read: Call = { f: 'read' };
  return {
    next: (dice) => (dice.chance(READ_SHARE) ? read : add()),
    probe: () => [read, add()],
    all: () => [read],
  };
};

const append: CreateCalls = () => {
  const keys = new Keys();
  const values = new Values();
  const add = (key: string): Call => ({ f: 'append', key, value: values.next() });
  return {
    next(dice) {
      const key = keys.next(dice);
      return dice.chance(0.4) ? { f: 'read', key } : add(key);
    },
    probe() {
      const key = keys.own();
      return [{ f: 'read', key }, add(key)];
    },
    all: () => keys.all.map((key) => ({ f: 'read', key })),
  };
};

const MAX_STEPS = 4;

function txn(...steps: readonly PlanStep[]): Call {
  return { f: 'txn', value: steps };
}

function readStep(key: string): PlanStep {
  return ['r', key, null];
}

const transactions: CreateCalls = () => {
  const keys = new Keys();
  const values = new Values();
  const appendStep = (key: string): PlanStep => ['append', key, values.next()];
  return {
    next(dice) {
      const count = 1 + dice.below(MAX_STEPS);
      const steps = Array.from({ length: count }, () => {
        const key = keys.next(dice);
        return dice.chance(0.5) ? readStep(key) : appendStep(key);
      });
      return txn(...steps);
    },
    probe() {
      const key = keys.own();
      return [txn(readStep(key)), txn(appendStep(key))];
    },
    all: () => keys.all.map((key) => txn(readStep(key))),
  };
};

interface ModelCalls {
  readonly create: CreateCalls;
  /** The calls that a client must implement. */
  readonly needs: readonly string[];
  /** The calls that a client may also implement. */
  readonly takes: readonly string[];
}

/** The models that have a built-in workload. */
export const MODEL_CALLS: Readonly<Record<string, ModelCalls>> = {
  register: { create: register, needs: ['get', 'put'], takes: ['cas', 'delete'] },
  set: { create: set, needs: ['add', 'read'], takes: [] },
  append: { create: append, needs: ['append', 'read'], takes: [] },
  transactions: { create: transactions, needs: ['txn'], takes: [] },
};

export const DEFAULT_MODEL = 'register';

/** Creates the call generator of the plan's model; undefined if the plan has its own workload. */
export function callsOf({ workload, model = DEFAULT_MODEL, calls = [] }: Plan): Calls | undefined {
  if (workload !== undefined) return undefined;
  const { create, takes } = MODEL_CALLS[model]!;
  return create(calls.filter((name) => takes.includes(name)));
}
