/** Commands of a state machine beside the registry. Each of them has to count once. */
import { defineStateMachine, StateMap } from '../../src/machine/index.ts';
import { exactlyOnce } from '../checkers/exactly-once.ts';
import { pick } from './random-choice.ts';
import { STARTUP_ATTEMPTS, whenActive } from './machine-activation.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

interface Addition {
  readonly key: string;
  readonly by: number;
}

const counters = defineStateMachine({
  name: 'counters',
  state: () => ({ sums: new StateMap<string, number>() }),
  apply({ sums }, { key, by }: Addition) {
    const sum = (sums.get(key) ?? 0) + by;
    sums.set(key, sum);
    return sum;
  },
  query: ({ sums }, key: string) => sums.get(key) ?? 0,
});

const KEYS = ['counters/0', 'counters/1'];
const MAX_PAUSE_MS = 20;

export const machineCountersWorkload: CreateWorkload = () => ({
  name: 'machine-counters',
  promise: 'a command to a state machine beside the registry counts once',
  checkers: [exactlyOnce],
  machines: { counters },
  setup: (context) => whenActive(context, { counters }, STARTUP_ATTEMPTS),
  async run(context) {
    while (!context.stopped()) {
      const key = pick(context, KEYS);
      if (context.random() < 0.7) await add(context, key);
      else await read(context, key);
      await context.pause(context.random() * MAX_PAUSE_MS);
    }
  },
  async finish(context) {
    await whenActive(context, { counters });
    for (const key of KEYS) await add(context, key);
    for (const key of KEYS) await read(context, key);
  },
});

async function add(context: WorkloadContext, key: string): Promise<void> {
  await context.invoke(
    'increment',
    { key, value: 1 },
    () => context.machine(counters).propose({ key, by: 1 }),
    ({ result }) => ({ output: result }),
  );
}

async function read(context: WorkloadContext, key: string): Promise<void> {
  await context.invoke(
    'get',
    { key },
    () => context.machine(counters).query(key),
    (sum) => ({ output: sum }),
  );
}
