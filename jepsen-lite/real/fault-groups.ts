/** The groups that `--faults` takes, with the faults of each that real processes support. */
import type { Fault } from '../faults/fault.ts';

const GROUPS = [
  'kill',
  'pause',
  'partition',
  'clock',
  'disk',
  'member',
  'address',
  'memory',
  'busy',
] as const;

export type FaultGroup = (typeof GROUPS)[number];

export const ALL_GROUPS: readonly FaultGroup[] = GROUPS;

const KINDS: Readonly<Record<FaultGroup, readonly Fault['type'][]>> = {
  kill: ['crash', 'powerLoss'],
  pause: ['pause', 'clientPause'],
  partition: ['partition', 'weather', 'slowLink', 'clientCut'],
  clock: ['clockRate', 'clockJump'],
  disk: ['disk', 'damage', 'wipe', 'oldDisk'],
  member: ['membership', 'transfer'],
  address: ['address'],
  memory: ['fullMemory'],
  busy: ['busy'],
};

export function kindsOf(groups: readonly FaultGroup[]): ReadonlySet<Fault['type']> {
  return new Set(groups.flatMap((group) => KINDS[group]));
}

/** Faults that need the registry: those of its network clients, and of its memory limit. */
const REGISTRY_ONLY: readonly Fault['type'][] = ['clientPause', 'clientCut', 'fullMemory'];

/** The kinds of faults for nodes with a user's state machine. */
export function kindsForMachines(groups: readonly FaultGroup[]): ReadonlySet<Fault['type']> {
  return new Set([...kindsOf(groups)].filter((kind) => !REGISTRY_ONLY.includes(kind)));
}

/** The fault groups for nodes with a user's state machine instead of the registry. */
export const MACHINE_GROUPS: readonly FaultGroup[] = GROUPS.filter((group) => {
  return kindsForMachines([group]).size > 0;
});
