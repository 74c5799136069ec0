import { HoldfastError } from '../../base/index.ts';
import { checkNamedLimits, type RegistryLimits } from '../../registry/schema/index.ts';
import { consistencyOf } from '../values/arguments.ts';
import type { CallOptions } from '../api/common.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { ClusterLimits } from '../api/limits.ts';
import { resultOf } from './results.ts';
import type { RegistryCalls } from './registry-calls.ts';

/** Reads and changes the limits of the cluster. */
export class ClientLimits implements ClusterLimits {
  readonly #calls: RegistryCalls;

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
  }

  async get(options: ReadOptions = {}): Promise<RegistryLimits> {
    const calls = this.#calls;
    const query = { type: 'limits' } as const;
    const deadline = calls.deadline(options);
    const result = await calls.query(query, consistencyOf(options), deadline);
    return resultOf(result, 'limits').limits;
  }

  async set(changes: Partial<RegistryLimits>, options: CallOptions = {}): Promise<RegistryLimits> {
    checkChanges(changes);
    const calls = this.#calls;
    // `propose` adds a sequence number. Without one, a retry could undo a later change by another
    // client.
    const command = { type: 'changeLimits', limits: changes } as const;
    await calls.propose(command, undefined, calls.deadline(options), false);
    try {
      return await this.get(options);
    } catch (error) {
      throw afterChange(error);
    }
  }
}

/** Returns the error to throw when a change of limits was applied, but reading them back failed. */
function afterChange(error: unknown): unknown {
  if (!(error instanceof HoldfastError)) return error;
  const remedy = 'Do not repeat the change: `holdfast limits list` shows the result';
  const message = `the limits were changed, but cannot be read: ${error.message}. ${remedy}`;
  return new HoldfastError(error.code, message, { outcome: 'unknown', cause: error });
}

/**
 * Validates the names and ranges of limits. Only the cluster checks for contradictions among them.
 */
function checkChanges(changes: Partial<RegistryLimits>): void {
  try {
    checkNamedLimits(changes);
  } catch (error) {
    if (error instanceof RangeError) throw new HoldfastError('invalid-argument', error.message);
    throw error;
  }
}
