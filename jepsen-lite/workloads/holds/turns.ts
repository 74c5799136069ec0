/** Several callers of one program that lock without a session, as a server's requests do. */
import { LockCaller, type CallerPlan } from './caller.ts';
import { OWN_TTL_MS } from './programs.ts';
import type { RunningProgram } from './running-program.ts';

const CALLERS = 3;
const MAX_REST_MS = 1_500;

/** Each caller counts once under the lock, unless it gives up its wait. */
export async function takeTurns(running: RunningProgram, isCalm: boolean): Promise<void> {
  const key = isCalm ? `turns/${running.program.name}` : 'turns';
  const first = { use: 'own', call: 'lock' } as const;
  const plan: CallerPlan = { key, delayMs: 0, isElection: false, ttlMs: OWN_TTL_MS, isCalm, first };
  const callers = Array.from({ length: CALLERS }, () => new LockCaller(running, plan));
  await Promise.all(callers.map((caller) => caller.run(() => caller.write('count'))));
}

export async function keepTakingTurns(running: RunningProgram): Promise<void> {
  while (running.isWorking) {
    await takeTurns(running, false);
    await running.program.pause(running.context.random() * MAX_REST_MS);
  }
}
