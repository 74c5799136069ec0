/**
 * Holds of locks as programs see them. Each client of the run starts one program after another: a
 * client, or a node in one of its forms. Their callers mix and nest all calls that take a lock, and
 * record what the handles and signals show. Only simulated nodes run it.
 */
import { holdsChecker } from '../checkers/callers/checker.ts';
import { hasWorker, PROGRAM_KINDS, type ProgramKind } from '../checkers/callers/records.ts';
import { BREAK_NOTICED_MS } from '../checkers/callers/rules.ts';
import { holdSituationsIn } from '../checkers/callers/situations.ts';
import { LockCaller, type CallerPlan, type LockPlan } from './holds/caller.ts';
import { HoldDrills } from './holds/drills.ts';
import { readOwnWrites } from './holds/local-reads.ts';
import { STUCK_MS, type ProgramContext } from './holds/programs.ts';
import { RunningProgram } from './holds/running-program.ts';
import { competeCalmly, keepRunningSections } from './holds/sections.ts';
import { keepTakingTurns } from './holds/turns.ts';
import { writeUnawaited } from './holds/unawaited-writes.ts';
import { pick } from './random-choice.ts';
import type { CreateWorkload } from './workload.ts';

const LOCKS: readonly LockPlan[] = [
  { key: 'counter', delayMs: 0, isElection: false },
  { key: 'delayed', delayMs: 500, isElection: false },
  { key: 'elected', delayMs: 200, isElection: true },
];
/** The last one is longer than the time that `stop` gives to functions. */
const TTLS_MS = [700, 700, 700, 1_200, 3_000] as const;
const CALLERS = 2;
const MAX_REST_MS = 400;
const MAX_LIFE_MS = 6_000;
const POLL_MS = 100;
/** No session expires with this TTL before the queues are read. */
const CALM_TTL_MS = 30_000;
const MAX_CALM_MS = 300;

export const holdsWorkload: CreateWorkload = () => {
  let ids = 0;
  const start = async (context: ProgramContext, kind: ProgramKind) => {
    const program = await context.programs.start(kind);
    return program && new RunningProgram(context, program, () => ++ids);
  };
  return {
    name: 'holds',
    promise: holdsChecker.promise,
    trustsClocks: true,
    checkers: [holdsChecker],
    situations: holdSituationsIn,
    setup(given) {
      const context = given as ProgramContext;
      return new HoldDrills(context, (kind) => start(context, kind)).run();
    },
    async run(context) {
      while (!context.stopped()) {
        const running = await start(context as ProgramContext, pick(context, PROGRAM_KINDS));
        if (running !== undefined) await live(running);
        await context.pause(POLL_MS);
      }
    },
    async finish(context) {
      context.note('healed', {});
      const breaksIn = pick(context, PROGRAM_KINDS);
      for (const kind of PROGRAM_KINDS) {
        let running = await start(context as ProgramContext, kind);
        // A sole node may still be starting, or host the last program of another client.
        for (let ms = 0; running === undefined && ms < STUCK_MS; ms += POLL_MS) {
          await context.pause(POLL_MS);
          running = await start(context as ProgramContext, kind);
        }
        if (running === undefined) throw new Error(`all is healed, but no ${kind} starts`);
        if (kind === breaksIn) await Promise.all([breakCalmly(running), competeCalmly(running)]);
        await stopCalmly(running);
      }
    },
  };
};

/** Lets a program work for a while, and ends it by a stop, a crash, or a fault of its Worker. */
async function live(running: RunningProgram): Promise<void> {
  const { context, program } = running;
  const plan = (): CallerPlan => {
    return { ...pick(context, LOCKS), ttlMs: pick(context, TTLS_MS), isCalm: false };
  };
  for (let i = 0; i < CALLERS; i++) running.spawn(() => keepCalling(running, plan, MAX_REST_MS));
  running.spawn(() => writeUnawaited(running));
  running.spawn(() => readOwnWrites(running));
  running.spawn(() => keepRunningSections(running));
  running.spawn(() => keepTakingTurns(running));
  let leftMs = context.random() * MAX_LIFE_MS;
  for (; leftMs > 0 && running.isWorking && !context.stopped(); leftMs -= POLL_MS) {
    await context.pause(POLL_MS);
  }
  const choice = context.random();
  if (hasWorker(program.kind) && choice < 0.5) {
    running.inject(choice < 0.4 ? 'workerDies' : 'workerSticks', STUCK_MS);
    await context.pause(context.random() * MAX_REST_MS);
  }
  if (choice < 0.85) await running.stop();
  running.exit();
}

async function keepCalling(
  running: RunningProgram,
  plan: () => CallerPlan,
  maxRestMs: number,
): Promise<void> {
  while (running.isWorking) {
    await new LockCaller(running, plan()).run();
    await running.program.pause(1 + running.context.random() * maxRestMs);
  }
}

function calmPlan(key: string): CallerPlan {
  return { key, delayMs: 0, isElection: true, ttlMs: CALM_TTL_MS, isCalm: true };
}

/** Breaks a lock, and holds on for longer than its signal may take to abort. */
async function breakCalmly(running: RunningProgram): Promise<void> {
  const caller = new LockCaller(running, calmPlan('broken'));
  await caller.run(async () => {
    await caller.break();
    await running.program.pause(BREAK_NOTICED_MS + POLL_MS);
  });
}

/** Stops a program whose callers take one lock and wait for another, and reads both queues. */
async function stopCalmly(running: RunningProgram): Promise<void> {
  const { context, program } = running;
  const [free, taken] = [`free/${program.name}`, `taken/${program.name}`];
  const rival = await context.registry.acquire(taken, { ttl: CALM_TTL_MS });
  for (const key of [free, free, taken]) {
    running.spawn(() => keepCalling(running, () => calmPlan(key), 0));
  }
  await context.pause(context.random() * MAX_CALM_MS);
  const hasStopped = await running.stop();
  running.exit();
  await rival.unlock();
  for (const key of hasStopped ? [free, taken] : []) {
    const output = (await context.registry.lockQueue(key)).map(({ session }) => session);
    context.note('left', { key, value: program.name, output });
  }
}
