/**
 * Clients read a value and swap it for a new one; other keys are counters that are only
 * incremented, by `increment` or by `update`.
 */
import type { RegistryRecord } from '../../src/client/index.ts';
import { exactlyOnce } from '../checkers/exactly-once.ts';
import { register } from '../checkers/register.ts';
import { revisions } from '../checkers/revisions.ts';
import { pick } from './random-choice.ts';
import { readResult } from './records.ts';
import type { OperationResult, CreateWorkload, WorkloadContext } from './workload.ts';

const KEYS = ['cas/0', 'cas/1'];
const COUNTERS = ['counter/0', 'counter/1'];
const MAX_PAUSE_MS = 20;

export const compareAndSwapWorkload: CreateWorkload = (first = 0) => {
  let written = first;
  return {
    name: 'compare-and-swap',
    promise:
      'a swap succeeds only if nothing changed since the read, and an increment happens once',
    checkers: [register, exactlyOnce, revisions],
    async run(context) {
      while (!context.stopped()) {
        const chance = context.random();
        if (chance < 0.5) await swap(context, pick(context, KEYS), `v${written++}`);
        else if (chance < 0.75) await increment(context, pick(context, COUNTERS));
        else if (chance < 0.8) await update(context, pick(context, COUNTERS));
        else await get(context, pick(context, [...KEYS, ...COUNTERS]));
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
    },
    async finish(context) {
      for (const key of KEYS) await swap(context, key, `v${written++}`);
      for (const key of COUNTERS) await increment(context, key);
      for (const key of [...KEYS, ...COUNTERS]) await get(context, key);
    },
  };
};

async function swap(context: WorkloadContext, key: string, value: string): Promise<void> {
  const { registry } = context;
  const before = await context.invoke('get', { key }, () => found(registry.get(key)), readFound);
  if (before === undefined) return;
  const from = before.record?.text();
  await context.invoke(
    'cas',
    { key, value: [from ?? null, value] },
    () => registry.compareAndSwap(key, from, value),
    ({ swapped, revision }) => ({ output: swapped, ...(swapped && { revision }) }),
  );
}

/**
 * Wraps a read's result, so that an absent key differs from the undefined that `invoke` returns for
 * a failed call.
 */
interface Found {
  readonly record: RegistryRecord | undefined;
}

async function found(record: Promise<RegistryRecord | undefined>): Promise<Found> {
  return { record: await record };
}

function readFound({ record }: Found): OperationResult {
  return readResult(record);
}

async function increment(context: WorkloadContext, key: string): Promise<void> {
  await context.invoke(
    'increment',
    { key, value: 1 },
    () => context.registry.increment(key),
    (sum) => ({ output: sum }),
  );
}

async function update(context: WorkloadContext, key: string): Promise<void> {
  // The tests of upgrades also run this workload with the clients of earlier releases.
  if (!('update' in context.registry)) return await increment(context, key);
  await context.invoke(
    'increment',
    { key, value: 1 },
    () => context.registry.update(key, (record) => Number(record?.text() ?? 0) + 1),
    (record) => ({ output: Number(record.text()) }),
  );
}

/** Reads a key. A counter's text is converted to a number, to match the sums in the history. */
async function get(context: WorkloadContext, key: string): Promise<void> {
  await context.invoke(
    'get',
    { key },
    () => context.registry.get(key),
    (record) => {
      const result = readResult(record);
      const isCounter = COUNTERS.includes(key) && typeof result.output === 'string';
      return isCounter ? { ...result, output: Number(result.output) } : result;
    },
  );
}
