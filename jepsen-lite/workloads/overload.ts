/**
 * Bursts of puts and locks that exceed a client's windows, with too little time for all of them.
 * Each call adds an element to a set, so a read shows whether a rejected one has taken effect.
 * `simulation/flood-trial.ts` then checks the rate under many clients.
 */
import { set } from '../checkers/set.ts';
import { REQUEST_WINDOW, SESSION_WINDOW } from '../../src/client/calls/call-window.ts';
import { recordsOf } from './listing.ts';
import { below } from './random-choice.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const PREFIX = 'overload/';
const BURSTS = 2;
/** A burst exceeds its window by this many calls. */
const EXCESS = 400;
const MAX_PAUSE_MS = 4_000;
const MAX_TIMEOUT_BITS = 11;

export const overloadWorkload: CreateWorkload = (first = 0) => {
  let added = first;

  function add(context: WorkloadContext, timeout: number, isLocked = false): Promise<unknown> {
    const { registry } = context;
    const value = added++;
    const key = `${PREFIX}${value}`;
    const put = (): Promise<unknown> => registry.put(key, String(value), { timeout });
    const putUnderLock = async (): Promise<void> => {
      const lock = await registry.acquire(`lock/${key}`, { timeout });
      await put().finally(() => void lock.unlock().catch(() => undefined));
    };
    return context.invoke('add', { value }, isLocked ? putUnderLock : put);
  }

  function burst(context: WorkloadContext, window: number, isLocked: boolean): Promise<unknown> {
    const calls = Array.from({ length: window + EXCESS }, (_, at) => {
      const bits = at < window ? MAX_TIMEOUT_BITS : below(context, MAX_TIMEOUT_BITS);
      return add(context, 1 << bits, isLocked);
    });
    return Promise.all(calls);
  }

  return {
    name: 'overload',
    promise: 'a rejected call has no effect, and a cluster that many clients flood keeps its rate',
    checkers: [set],
    endsInFlood: true,
    async run(context, client) {
      for (let round = 0; !context.stopped(); round++) {
        await add(context, 1 << MAX_TIMEOUT_BITS);
        await context.pause(context.random() * MAX_PAUSE_MS);
        if (client > 0 || round >= BURSTS) continue;
        await burst(context, REQUEST_WINDOW.max, false);
        await burst(context, SESSION_WINDOW.max, true);
      }
    },
    async finish(context) {
      await add(context, 1 << MAX_TIMEOUT_BITS);
      await context.invoke(
        'read',
        {},
        () => recordsOf(context.registry, PREFIX),
        ({ records }) => ({ output: records.map((one) => Number(one.text())) }),
      );
    },
  };
};
