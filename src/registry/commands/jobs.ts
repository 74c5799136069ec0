/** Passes commands and queries to the built-in machine of jobs. */
import { supports } from '../../base/index.ts';
import { authorize } from '../authorization/authorize.ts';
import { named } from '../authorization/permissions.ts';
import type { ExecutionContext } from '../execution-context.ts';
import type { HostedJobs, JobsCall, QueuePermission, QueueUse } from '../hosted-jobs.ts';
import { RejectedCall } from '../machine-caller.ts';
import { JOBS_SHARE, MACHINES_SHARE } from '../memory-budget.ts';
import { isOnHold } from '../recovery-hold.ts';
import type { ByteString, SessionId } from '../schema/basics.ts';
import { JOBS, QUEUE_PREFIX } from '../schema/job-types.ts';
import type { RegistryError } from '../schema/types.ts';
import type { RegistryState } from '../state.ts';
import { GUEST, NODE } from '../store/rights.ts';
import type { MachineEventBuffer } from './machine-events.ts';

/** Returns the machine of jobs, if it has this name and the cluster's level has jobs. */
export function jobsNamed(state: RegistryState, name: ByteString): HostedJobs | undefined {
  return name === JOBS && supports(state.level, 'jobs') ? state.machines.jobs : undefined;
}

export function queuePermission({ rights }: RegistryState, login: number): QueuePermission {
  if (rights.isOpen || login === NODE) return () => undefined;
  return (verb, queue) => {
    const user = queue === undefined ? rights.userOf(login) : undefined;
    const hasAny = user !== undefined && rights.accessOf(user).rangesOf('queues', verb).length > 0;
    return hasAny ? undefined : authorize(rights, login, [named('queues', verb, queue ?? '*')]);
  };
}

function maxJobBytes({ budget, limits }: RegistryState): number {
  const { heapBytes = Infinity, totalBytes = Infinity } = budget.limit ?? {};
  return Math.min(JOBS_SHARE * Math.min(heapBytes, totalBytes), limits.maxMachineBytes);
}

export function queueUse(state: RegistryState): readonly QueueUse[] {
  return state.machines.jobs?.use(maxJobBytes(state), state.budget.freeBytes(MACHINES_SHARE)) ?? [];
}

export function jobsCall(
  { state, session, login = GUEST }: ExecutionContext,
  open: { readonly events: MachineEventBuffer },
): JobsCall {
  const { budget, limits } = state;
  const maxBytes = maxJobBytes(state);
  return {
    level: state.level,
    date: state.date,
    session,
    isTrusted: state.rights.isOpen || login === NODE,
    maxBytes,
    limit: maxBytes === limits.maxMachineBytes ? 'maxMachineBytes' : 'maxStateBytes',
    fits: (bytes) => bytes <= budget.freeBytes(MACHINES_SHARE),
    maxResultBytes: () => budget.maxResultBytes,
    isOnHold: () => isOnHold(state),
    denial: queuePermission(state, login),
    ttlOf: (id) => state.store.sessions.get(id as SessionId)?.ttlMs,
    wake: (queue, worker) => open.events.replace(QUEUE_PREFIX + queue, String(worker)),
  };
}

export function resultOrRejection(run: () => Uint8Array): Uint8Array | RegistryError {
  try {
    return run();
  } catch (error) {
    if (error instanceof RejectedCall) return error.rejection;
    throw error;
  }
}
