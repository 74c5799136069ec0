/** Bugs that let a single client crash every node. */
import type { Mutant } from './mutant.ts';

const EXTREMES = 'extremes';

export const extremeMutants: readonly Mutant[] = [
  {
    id: 'extreme-nested',
    breaks:
      'the permissions of a nested transaction are pushed onto the call stack before its size ' +
      'is checked',
    foundBy: 'node-died',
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
    breaks:
      'a state machine can grow beyond the memory limit until a later entry from the leader ' +
      'stops it',
    foundBy: 'node-died',
    file: 'src/registry/commands/machines.js',
    text: 'growth <= 0 ||',
    replacement: 'true ||',
    workload: EXTREMES,
    extras: ['memory'],
  },
];
