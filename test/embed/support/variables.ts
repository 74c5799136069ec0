import { thisHost } from '../../../src/embed/setup/host.ts';
import type { ServiceOptions } from '../../../src/embed/setup/options.ts';
import { withVariables as onHost } from '../../../src/embed/setup/variables.ts';
import type { Variables } from '../../../src/settings/variable-names.ts';

/** Returns the options of a service in a process that has only these variables. */
export function withVariables(
  given: ServiceOptions,
  variables: Variables,
  warn: (text: string) => void = () => undefined,
): ServiceOptions {
  return onHost(given, variables, thisHost(variables), warn);
}
