/** Why endpoints could not be used. Advice depends on these, and never on a message's words. */

export type DialFault =
  | 'restored-cluster'
  | 'secret'
  | 'password-callback'
  | 'slow-lookup'
  | 'discovery'
  | 'no-listener';

export interface EndpointFault {
  readonly address: string;
  readonly fault: DialFault | undefined;
}

/** They are not among an error's `fields`, which are public. */
const FAULTS = new WeakMap<Error, readonly EndpointFault[]>();

export function withFaults<E extends Error>(
  error: E,
  faults: readonly EndpointFault[] | undefined,
): E {
  if (faults !== undefined) FAULTS.set(error, faults);
  return error;
}

/** Returns undefined unless the error, or its direct cause, says that no endpoint could be used. */
export function faultsOf(error: Error): readonly EndpointFault[] | undefined {
  return FAULTS.get(error) ?? FAULTS.get(error.cause as Error);
}
