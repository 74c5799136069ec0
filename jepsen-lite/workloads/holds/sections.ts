/** Functions under a list of locks, and under one whose callers have different limits or none. */
import type { HeldLocks } from '../../../src/client/index.ts';
import type { Section } from '../../checkers/callers/records.ts';
import { pick } from '../random-choice.ts';
import { attempt } from './calls.ts';
import { OWN_TTL_MS } from './programs.ts';
import type { RunningProgram } from './running-program.ts';

const ACCOUNTS = ['account/a', 'account/b', 'account/c'];
const LIMITS = [undefined, 1, 2, 3];
const WORK_MS = 200;
const WAIT_MS = 5_000;
const MAX_REST_MS = 2_000;
/** The share of functions whose program is paused for longer than their session lasts. */
const PAUSES = 0.03;

interface Plan {
  readonly names: readonly string[];
  readonly limit?: number | undefined;
  readonly pauses?: boolean;
}

/** Resolves to whether the call succeeded. */
async function runSection(
  running: RunningProgram,
  { names, limit, pauses }: Plan,
): Promise<boolean> {
  const { program } = running;
  const key = names.join();
  const body = async ({ tokens, signal }: HeldLocks): Promise<void> => {
    const hold = running.newId();
    for (const [i, name] of names.entries()) {
      const value: Section = { hold, token: tokens[i]!, limit: limit ?? 1 };
      running.note('section', { key: name, value });
    }
    running.watch(hold, { key, signal, isOfSession: false });
    if (pauses) running.inject('pause', 2 * OWN_TTL_MS);
    await program.pause(WORK_MS);
    running.end(hold, key);
  };
  const options = { wait: WAIT_MS, ttl: `${OWN_TTL_MS}ms`, ...(limit && { limit }) };
  return (await attempt(program.registry.withLock(names, options, body))) !== undefined;
}

export async function keepRunningSections(running: RunningProgram): Promise<void> {
  const { context, program } = running;
  while (running.isWorking) {
    const plan = pick(context, [
      { names: [pick(context, ACCOUNTS), pick(context, ACCOUNTS)] },
      { names: ['permits'], limit: pick(context, LIMITS) },
    ]);
    running.inBackground(runSection(running, { ...plan, pauses: context.random() < PAUSES }));
    await program.pause(context.random() * MAX_REST_MS);
  }
}

/** In a healed cluster, opposite lists and different limits compete. All must succeed. */
export async function competeCalmly(running: RunningProgram): Promise<void> {
  const plans: Plan[] = [
    { names: ['calm/a', 'calm/b'] },
    { names: ['calm/b', 'calm/a'] },
    ...[3, 3, 2, 1, 3, undefined, 3].map((limit) => ({ names: ['calm/permits'], limit })),
  ];
  const compete = async (plan: Plan): Promise<void> => {
    const output = await runSection(running, plan);
    running.note('competed', { key: plan.names.join(), output });
  };
  await Promise.all(plans.map(compete));
}
