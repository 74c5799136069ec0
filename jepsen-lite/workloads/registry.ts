/** Every call on keys and their locks, in sessions that end, checked against one model. */
import { registryModel } from '../checkers/registry/registry.ts';
import { Round } from './registry/round.ts';
import type { CreateWorkload } from './workload.ts';

const STEPS = { ofRound: 120, ofFinish: 30 };
const BETWEEN_ROUNDS_MS = 50;

export const registryWorkload: CreateWorkload = (first = 0) => {
  let rounds = first;
  const nextName = (): string => `registry/${rounds++}/`;
  return {
    name: 'registry',
    promise: 'keys, locks, sessions, TTLs and transactions keep their rules when used together',
    checkers: [registryModel],
    async run(context) {
      while (!context.stopped()) {
        const round = new Round(context, nextName(), 'ending');
        await round.play((steps) => steps < STEPS.ofRound && !context.stopped());
        await context.pause(BETWEEN_ROUNDS_MS);
      }
    },
    // Each final call must have a known outcome, which the end of its session could prevent.
    finish: (context) =>
      new Round(context, nextName(), 'lasting').play((steps) => steps < STEPS.ofFinish),
  };
};
