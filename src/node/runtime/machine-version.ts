/** The version of the state machine: which one this node supports, and which one is active. */
import { HoldfastError } from '../../base/index.ts';
import { FIRST_MACHINE_VERSION, machineVersionOf, type Membership } from '../../raft/index.ts';
import type { ReleaseIdentity } from '../../transport/index.ts';
import type { StateMachine } from './state-machine.ts';

/** The newest version that a state machine supports. */
export function knownVersion({ version = FIRST_MACHINE_VERSION }: StateMachine): number {
  if (Number.isSafeInteger(version) && version >= FIRST_MACHINE_VERSION) return version;
  const text = `the state machine version must be a positive integer, not ${String(version)}`;
  throw new HoldfastError('invalid-argument', text);
}

/** The newest version that a member supports. For a disconnected member, assumes the first. */
export function versionOf(identity: ReleaseIdentity | undefined): number {
  return identity?.machineVersion ?? FIRST_MACHINE_VERSION;
}

/**
 * Returns the active version. Throws `wrong-version` if this state machine does not support it,
 * since it would apply commands by other rules than the other replicas.
 */
export function checkVersion(machine: StateMachine, membership: Membership): number {
  const [known, active] = [knownVersion(machine), machineVersionOf(membership)];
  if (active <= known) return active;
  const text =
    `the cluster runs state machine version ${active}, but this node supports only version ` +
    `${known}: start it with the newer code. Its data is unchanged`;
  throw new HoldfastError('wrong-version', text);
}
