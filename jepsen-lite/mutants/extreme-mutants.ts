/** Bugs by which one client stops every node. */
import type { Mutant } from './mutant.ts';

const EXTREMES = 'extremes';

export const extremeMutants: readonly Mutant[] = [
  {
    id: 'extreme-nested',
    breaks:
      'the permissions of a nested transaction are put on the stack before its size is checked',
    file: 'src/registry/authorization/command-permissions.js',
    text: 'permissionsForTxn(op, now, all);',
    replacement: 'all.push(...permissionsForTxn(op, now));',
    also: [
      {
        file: 'src/registry/schema/codec/format.js',
        text: 'reader.itemsLeft < 0',
        replacement: 'false',
      },
    ],
    workload: EXTREMES,
  },
  {
    id: 'extreme-burst',
    breaks: 'only a later entry of the leader stops a machine that grows beyond the memory',
    file: 'src/registry/commands/machines.js',
    text: 'growth <= 0 ||',
    replacement: 'true ||',
    workload: EXTREMES,
    extras: ['memory'],
  },
];
