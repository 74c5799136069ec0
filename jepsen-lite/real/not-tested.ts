/** What a run on real processes leaves out, for its report. */
import type { RealOptions } from './options.ts';
import { NOT_FOR_MACHINES } from './own-machine/own-machine.ts';
import { isStoreModule } from './store-module.ts';

const NOT_TESTED: string[] = [
  'messages lost, doubled or overtaking: TCP allows none of it, so connections break instead',
  'clusters whose nodes run different releases of Holdfast',
];

/** The faults that a run on a user's store omits. */
export const NOT_FOR_STORE_MODULES =
  'torn ends and the loss of a journal (it is not known which file of your store is one)';

/** The faults that a run of a user's workload on the registry omits. */
export const NOT_FOR_HOLDERS =
  'pauses of lock holders, so a pass says nothing about lost locks (use simulate or run for that)';

/** Says why power losses are left out, and what tests them. */
export function powerLossOf(store: RealOptions['store']): string {
  const fact = 'power loss: a killed process loses no unsynced write';
  return store === 'memory'
    ? fact
    : `${fact} (npx jepsen-lite crash-images --store ${store} tests that)`;
}

/** @param noDiskFaults why disk faults cannot be injected, if they cannot */
export function notTested(
  { machine, besides, store }: RealOptions,
  noDiskFaults: string | undefined,
): string[] {
  return [
    powerLossOf(store),
    ...NOT_TESTED,
    ...(machine === undefined ? [] : NOT_FOR_MACHINES),
    ...(besides === undefined ? [] : [NOT_FOR_HOLDERS]),
    ...(isStoreModule(store) ? [NOT_FOR_STORE_MODULES] : []),
    ...(noDiskFaults === undefined
      ? []
      : [`disks that are slow, stuck, full or fail: ${noDiskFaults}`]),
  ];
}
