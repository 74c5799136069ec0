import type { CallOptions } from '../api/common.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { dateOf } from '../time/environment.ts';

/** See `Registry.resetMachineDate`. */
export async function resetDate(calls: RegistryCalls, options?: CallOptions): Promise<void> {
  const command = { type: 'resetMachineDate', clientDate: dateOf(calls.environment) } as const;
  await calls.propose(command, undefined, calls.deadline(options, 'call'), false);
}
