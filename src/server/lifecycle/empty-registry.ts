import { JobsMachine } from '../../jobs/index.ts';
import { RegistryStateMachine, type RegistryLimits } from '../../registry/index.ts';
import { hostedMachinesOf, type MachineSource } from './machine-options.ts';

/** A registry with the code of these machines, and no data. */
export function emptyRegistry(options: {
  readonly limits: Partial<RegistryLimits>;
  readonly machines: readonly MachineSource[];
}): RegistryStateMachine {
  return new RegistryStateMachine({
    limits: options.limits,
    machines: hostedMachinesOf(options.machines),
    jobs: new JobsMachine(),
  });
}
