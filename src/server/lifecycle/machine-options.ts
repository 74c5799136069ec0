import { HoldfastError } from '../../base/index.ts';
import type { HostedMachine } from '../../registry/index.ts';

/** The part of a state machine's definition that a node uses. */
export interface MachineSource {
  readonly name: string | undefined;
  /** Returns a new state machine for each instance of the node. */
  readonly guest: () => unknown;
}

/** The state machines that run beside the registry, by name. */
export type Machines = Readonly<Record<string, MachineSource>>;

/**
 * Validates the option `machines`, and returns its definitions.
 * @throws HoldfastError `invalid-argument` if a value is not a definition, or its name differs from
 * its key
 */
export function checkMachines(machines: Machines = {}): readonly MachineSource[] {
  if (typeof machines !== 'object' || machines === null || Array.isArray(machines)) {
    const rule = 'machines takes an object with definitions by their names, such as { orders }';
    throw new HoldfastError('invalid-argument', rule);
  }
  return Object.entries(machines).map(([key, source]) => {
    const { name, guest } = source ?? {};
    if (typeof guest !== 'function')
      throw invalid(key, 'the value must be what defineStateMachine returned');
    if (name === key) return source;
    const remedy = `defineStateMachine({ name: '${key}', ... })`;
    if (name === undefined) throw invalid(key, `the state machine has no name: ${remedy}`);
    throw invalid(key, `the state machine has the name ${name}: write { '${name}': ... }`);
  });
}

/** Creates the state machines for one copy of the state, by name. */
export function hostedMachinesOf(
  machines: readonly MachineSource[],
): ReadonlyMap<string, HostedMachine> {
  return new Map(machines.map(({ name = '', guest }) => [name, guest() as HostedMachine]));
}

function invalid(key: string, rule: string): HoldfastError {
  return new HoldfastError('invalid-argument', `machines.${key}: ${rule}`);
}
