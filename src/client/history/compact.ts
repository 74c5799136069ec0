import type { Revision } from '../../registry/schema/index.ts';
import type { CallOptions } from '../api/common.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { wholeNumber } from '../values/arguments.ts';

/** See `Registry.compact`. */
export async function compact(
  calls: RegistryCalls,
  revision: number,
  options?: CallOptions,
): Promise<void> {
  const whole = wholeNumber(revision, 'revision') as Revision;
  const deadline = calls.deadline(options, 'call');
  const command = { type: 'compact', revision: whole } as const;
  await calls.propose(command, undefined, deadline, false);
}
