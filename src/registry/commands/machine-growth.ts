/** What machines may do while the nodes are short of memory for the state. */
import type { ExecutionContext } from '../execution-context.ts';
import type { ByteString } from '../schema/basics.ts';
import { MACHINES_SHARE } from '../memory-budget.ts';
import { RECORD_BYTES } from './growth-estimate.ts';
import { checkLimits } from '../limit-checks.ts';
import type { RegistryError } from '../schema/types.ts';

/** Whether the leader lets the command grow the state. It does not hold timers back. */
export function mayGrow({ state, timerBytes }: ExecutionContext): boolean {
  return timerBytes !== undefined || state.machines.inForce.mayGrow;
}

/**
 * Whether the state keeps to the memory limit with the open changes of its machines, and with
 * records of `addedBytes`. Timers may use all of the limit, so that they can make room. So may the
 * failures of effects: until these are dead letters, nobody can retry or discard them.
 */
export function fitsInMemory(
  context: ExecutionContext,
  addedBytes: number,
  isFailure = false,
): boolean {
  const share = isFailure || context.timerBytes !== undefined ? 1 : MACHINES_SHARE;
  return addedBytes <= context.state.budget.freeBytes(share);
}

/** The memory of a record, about; 0 for none. */
export function bytesOfRecord(key: ByteString, valueLength: number | undefined): number {
  return valueLength === undefined ? 0 : RECORD_BYTES + key.length + valueLength;
}

export function growthError(what: string): RegistryError {
  const remedy = 'Commands that make it smaller are carried out';
  const text = `${what} would grow, and the nodes are short of memory for the state. ${remedy}`;
  return checkLimits('state-full', text);
}
