/** What stands in the way of jobs for a while: full limits, a quota, a lock, a broken machine. */
import { defaultLimits } from '../../../src/registry/index.ts';
import { below, pick } from '../chance.ts';
import { closeSession, openSession } from '../session-use.ts';
import type { WorkloadContext } from '../workload.ts';
import { jobs, PREFIX } from './machine.ts';

export const KEYS: readonly string[] = [0, 1, 2].map((i) => `${PREFIX}${i}`);
const MAX_LASTING_MS = 600;
const { maxMachineBytes, maxMachineTimers } = defaultLimits;

type Obstacle = (context: WorkloadContext, last: () => Promise<void>) => Promise<void>;

const fullLimit: Obstacle = async (context, last) => {
  const lowered = pick(context, [
    { maxMachineBytes: 1 },
    { maxMachineTimers: 1 + below(context, 3) },
  ]);
  await context.invoke('set-limits', { value: lowered }, () =>
    context.registry.limits.set(lowered),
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
  // A lowered `maxMachineTimers` leaves no space for further dead letters.
  if (context.random() < 0.5) await fullLimit(context, last);
  await setBroken(context, false);
};

export function obstruct(context: WorkloadContext): Promise<void> {
  const obstacle = pick(context, [fullLimit, fullQuota, foreignLock, brokenMachine]);
  return obstacle(context, () => context.pause(context.random() * MAX_LASTING_MS));
}

/** Removes what a call with an unknown outcome may have left. Locks end with their sessions. */
export async function removeObstacles(context: WorkloadContext): Promise<void> {
  await raiseLimits(context);
  await setBroken(context, false);
}

async function raiseLimits(context: WorkloadContext): Promise<void> {
  const value = { maxMachineBytes, maxMachineTimers };
  await context.invoke('set-limits', { value }, () => context.registry.limits.set(value));
}

async function setBroken(context: WorkloadContext, isBroken: boolean): Promise<void> {
  await context.invoke('break', { value: isBroken }, () =>
    context.machine(jobs).propose({ type: 'break', isBroken }),
  );
}
