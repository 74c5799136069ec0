/**
 * A workload that stores lists as values. To append, a client reads the list and compare-and-swaps
 * it for a longer one.
 */
import { append } from '../checkers/append.ts';
import { revisions } from '../checkers/revisions.ts';
import type { Registry } from '../../src/client/index.ts';
import { pick } from './random-choice.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const KEYS = ['list/0', 'list/1'];
const MAX_PAUSE_MS = 30;

export const appendWorkload: CreateWorkload = () => {
  let appended = 0;
  return {
    name: 'append',
    promise: 'lists only grow, in one order, each element once',
    checkers: [append, revisions],
    async run(context) {
      while (!context.stopped()) {
        const key = pick(context, KEYS);
        if (context.random() < 0.6) await appendTo(context, key, appended++);
        else await read(context, key);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
    },
    async finish(context) {
      for (const key of KEYS) {
        await appendTo(context, key, appended++);
        await read(context, key);
      }
    },
  };
};

async function appendTo(context: WorkloadContext, key: string, value: number): Promise<void> {
  await context.invoke(
    'append',
    { key, value },
    () => swapIn(context.registry, key, value),
    (revision) => ({ output: null, revision }),
  );
}

/**
 * Retries the compare-and-swap until it succeeds. Failed swaps have no effect, so an error's
 * outcome is that of the whole append.
 */
async function swapIn(registry: Registry, key: string, value: number): Promise<number> {
  for (;;) {
    const before = await registry.get(key);
    const list = [...(before === undefined ? [] : (before.json() as number[])), value];
    const { swapped, revision } = await registry.compareAndSwap(key, before, JSON.stringify(list));
    if (swapped) return revision;
  }
}

/**
 * Reads a list. No revision is recorded, since the record has only that of the key's last change,
 * not that of the read.
 */
async function read(context: WorkloadContext, key: string): Promise<void> {
  await context.invoke(
    'read',
    { key },
    () => context.registry.get(key),
    (record) => ({ output: record === undefined ? [] : record.json() }),
  );
}
