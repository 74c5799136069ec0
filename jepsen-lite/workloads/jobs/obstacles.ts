/** Temporary obstacles for jobs: exhausted limits, a quota, a lock, a broken machine. */
import { defaultLimits, type RegistryLimits } from '../../../src/registry/index.ts';
import { below, pick } from '../random-choice.ts';
import { closeSession, openSession } from '../session-use.ts';
import type { WorkloadContext } from '../workload.ts';
import { jobs, PREFIX } from './machine.ts';

export const KEYS: readonly string[] = [0, 1, 2].map((i) => `${PREFIX}${i}`);
const MAX_LASTING_MS = 600;
const { maxMachineBytes, maxMachineTimers } = defaultLimits;

type Obstacle = (context: WorkloadContext, last: () => Promise<void>) => Promise<void>;

const fullLimit: Obstacle = async (context, last) => {
  await setLimits(
    context,
    pick(context, [{ maxMachineBytes: 1 }, { maxMachineTimers: 1 + below(context, 3) }]),
  );
  await last();
  await raiseLimits(context);
};

const fullQuota: Obstacle = async (context, last) => {
  await context.invoke('set-quota', {}, () =>
    context.registry.access.setQuota(PREFIX, { keys: 1, bytes: 1 }),
  );
  await last();
  await context.invoke('remove-quota', {}, () => context.registry.access.removeQuota(PREFIX));
};

const foreignLock: Obstacle = async (context, last) => {
  const session = await openSession(context, { keepAlive: true });
  if (session === undefined) return;
  const key = pick(context, KEYS);
  await context.invoke('lock', { key }, () => context.registry.lock(key, { session, try: true }));
  await last();
  await closeSession(context, session);
};

const brokenMachine: Obstacle = async (context, last) => {
  await setBroken(context, true);
  await last();
  await setBroken(context, false);
};

/**
 * Returns an obstacle in which several timers throw while the machine has capacity for only one
 * dead letter.
 */
function fullDeadLetters(addFragile: (delayMs: number) => Promise<unknown>): Obstacle {
  return async (context) => {
    await setBroken(context, true);
    for (let i = 0; i < 3; i++) await addFragile(MAX_LASTING_MS / 2);
    await setLimits(context, { maxMachineTimers: 1 });
    await context.pause(MAX_LASTING_MS / 2);
    await removeObstacles(context);
  };
}

/**
 * Sets one random obstacle for a while. `addFragile` sets a timer that throws while the machine is
 * broken.
 */
export function obstruct(
  context: WorkloadContext,
  addFragile: (delayMs: number) => Promise<unknown>,
): Promise<void> {
  const obstacles = [fullLimit, fullQuota, foreignLock, brokenMachine, fullDeadLetters(addFragile)];
  const obstacle = pick(context, obstacles);
  return obstacle(context, () => context.pause(context.random() * MAX_LASTING_MS));
}

/**
 * Restores the limits and repairs the machine, in case a call with an unknown outcome left an
 * obstacle. Locks end with their sessions.
 */
export async function removeObstacles(context: WorkloadContext): Promise<void> {
  await raiseLimits(context);
  await setBroken(context, false);
}

function raiseLimits(context: WorkloadContext): Promise<void> {
  return setLimits(context, { maxMachineBytes, maxMachineTimers });
}

async function setLimits(context: WorkloadContext, value: Partial<RegistryLimits>): Promise<void> {
  await context.invoke('set-limits', { value }, () => context.registry.limits.set(value));
}

async function setBroken(context: WorkloadContext, isBroken: boolean): Promise<void> {
  await context.invoke('break', { value: isBroken }, () =>
    context.machine(jobs).propose({ type: 'break', isBroken }),
  );
}
