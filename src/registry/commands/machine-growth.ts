/** Decides whether hosted state machines may grow the state while the nodes are short of memory. */
import type { ExecutionContext } from '../execution-context.ts';
import type { ByteString } from '../schema/basics.ts';
import { MACHINES_SHARE } from '../memory-budget.ts';
import { RECORD_BYTES } from './growth-estimate.ts';
import { registryError } from '../limit-checks.ts';
import type { RegistryError } from '../schema/types.ts';

/**
 * Whether a machine command may grow the state. The leader forbids growth, through the log, while
 * memory is short. Commands that timers run are exempt.
 */
export function mayGrow({ state, timerBytes }: ExecutionContext): boolean {
  return timerBytes !== undefined || state.machines.inForce.mayGrow;
}

/**
 * Whether the state stays within the memory limit, given its machines' uncommitted changes and
 * `addedBytes` of new records. Ordinary commands may use `MACHINES_SHARE` of the limit. Timers may
 * use all of it, so that they can free memory. So may a report of failed effects (`isFailure`),
 * since an effect cannot be retried or discarded until it is a dead letter.
 */
export function fitsInMemory(
  context: ExecutionContext,
  addedBytes: number,
  isFailure = false,
): boolean {
  const share = isFailure || context.timerBytes !== undefined ? 1 : MACHINES_SHARE;
  return addedBytes <= context.state.budget.freeBytes(share);
}

/** Estimates a record's memory in bytes; 0 if `valueLength` is undefined (no record). */
export function bytesOfRecord(key: ByteString, valueLength: number | undefined): number {
  return valueLength === undefined ? 0 : RECORD_BYTES + key.length + valueLength;
}

export function growthError(what: string): RegistryError {
  const remedy = 'Commands that make it smaller are carried out';
  const text = `${what} would grow, and the nodes are short of memory for the state. ${remedy}`;
  return registryError('state-full', text);
}
