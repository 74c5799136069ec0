/** Puts, gets, deletes and compare-and-swaps of a few keys. */
import { etcdKeys } from '../etcd/keys.ts';
import { register } from '../checkers/register.ts';
import { revisions } from '../checkers/revisions.ts';
import { below, pick } from './random-choice.ts';
import type { Consistency, KeyCalls } from './key-calls.ts';
import { readResult, writeResult } from './records.ts';
import type { CreateWorkload, Workload, WorkloadContext } from './workload.ts';

const KEYS = ['register/0', 'register/1', 'register/2'];
const VALUES = 5;
/** Longest time between two operations of a client. */
const MAX_PAUSE_MS = 20;

export const registerWorkload: CreateWorkload = () => ({
  name: 'register',
  promise: 'each key is read and written as if there were one copy of it',
  ...registers('linearizable'),
});

/**
 * The same workload with lease reads, which are safe while clocks stay within the drift that leases
 * allow.
 */
export const leaseWorkload: CreateWorkload = () => ({
  name: 'lease',
  promise: 'lease reads are as fresh as others while clocks run at about the same rate',
  trustsClocks: true,
  ...registers('lease'),
});

/** The same workload again, made by clients of etcd. */
export const etcdWorkload: CreateWorkload = () => ({
  name: 'etcd',
  promise: 'clients of etcd read and write each key as if there were one copy of it',
  speaksEtcd: true,
  ...registers('linearizable', ({ etcd }) => etcdKeys(etcd!)),
});

function registers(
  reads: Consistency,
  callsOf: (context: WorkloadContext) => KeyCalls = ({ registry }) => registry,
): Pick<Workload, 'checkers' | 'run' | 'finish'> {
  return {
    checkers: [register, revisions],
    async run(context) {
      const calls = callsOf(context);
      while (!context.stopped()) {
        await step(context, calls, reads);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
    },
    async finish(context) {
      const calls = callsOf(context);
      for (const key of KEYS) {
        await put(context, calls, key);
        await get(context, calls, key, 'linearizable');
      }
    },
  };
}

async function step(context: WorkloadContext, calls: KeyCalls, reads: Consistency): Promise<void> {
  const key = pick(context, KEYS);
  const chance = context.random();
  if (chance < 0.4) {
    await get(context, calls, key, reads);
  } else if (chance < 0.7) {
    await put(context, calls, key);
  } else if (chance < 0.95) {
    const [from, value] = [valueOf(context), valueOf(context)];
    await context.invoke(
      'cas',
      { key, value: [from, value] },
      () => calls.compareAndSwap(key, from, value),
      ({ swapped, revision }) => ({ output: swapped, ...(swapped && { revision }) }),
    );
  } else {
    await context.invoke(
      'delete',
      { key },
      () => calls.delete(key),
      (removed) => ({ output: removed?.text() ?? null }),
    );
  }
}

async function put(context: WorkloadContext, calls: KeyCalls, key: string): Promise<void> {
  const value = valueOf(context);
  await context.invoke('put', { key, value }, () => calls.put(key, value), writeResult);
}

async function get(
  context: WorkloadContext,
  calls: KeyCalls,
  key: string,
  consistency: Consistency,
): Promise<void> {
  await context.invoke('get', { key }, () => calls.get(key, { consistency }), readResult);
}

function valueOf(context: WorkloadContext): string {
  return String(below(context, VALUES));
}
