/** Every call on keys and their locks, in sessions that end, checked against one model. */
import { op } from '../../src/client/index.ts';
import { registryModel } from '../checkers/registry/registry.ts';
import { Round } from './registry/round.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const STEPS = { ofRound: 120, ofFinish: 30 };
const BETWEEN_ROUNDS_MS = 50;
const LEVEL_POLLS = { most: 400, pauseMs: 100 };

export const registryWorkload: CreateWorkload = (first = 0) => {
  let rounds = first;
  const nextName = (): string => `registry/${rounds++}/`;
  let hasLevel = false;
  /** The model has the rules of the newest level, which a shared cluster may not have yet. */
  const awaitLevel = async (context: WorkloadContext, goesOn: (polls: number) => boolean) => {
    hasLevel ||= context.sharesCluster !== true;
    for (let polls = 0; !hasLevel && goesOn(polls); polls++) {
      if (await acceptsNewestCall(context)) hasLevel = true;
      else await context.pause(LEVEL_POLLS.pauseMs);
    }
  };
  return {
    name: 'registry',
    promise: 'keys, locks, sessions, TTLs and transactions keep their rules when used together',
    checkers: [registryModel],
    async run(context) {
      await awaitLevel(context, () => !context.stopped());
      while (!context.stopped()) {
        const round = new Round(context, nextName(), 'ending');
        await round.play((steps) => steps < STEPS.ofRound && !context.stopped());
        await context.pause(BETWEEN_ROUNDS_MS);
      }
    },
    async finish(context) {
      await awaitLevel(context, (polls) => polls < LEVEL_POLLS.most);
      if (!hasLevel) return;
      // Each final call must have a known outcome, which the end of its session could prevent.
      await new Round(context, nextName(), 'lasting').play((steps) => steps < STEPS.ofFinish);
    },
  };
};

/** `registry.expire` would not do, since it has another way for older clusters. */
export function acceptsNewestCall({ registry }: WorkloadContext): Promise<boolean> {
  const txn = registry.txn().then(op.expire('registry/absent', '1s'));
  return txn.commit().then(
    () => true,
    () => false,
  );
}
