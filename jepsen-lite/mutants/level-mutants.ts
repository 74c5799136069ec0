/** Bugs in a cluster whose level rises, as it does when its nodes are upgraded one by one. */
import type { Mutant } from './mutant.ts';

export const levelMutants: readonly Mutant[] = [
  {
    id: '55',
    breaks: 'a command of the second level is let into the log and carried out before it rose',
    file: 'src/server/requests/command-rules.js',
    text: 'if (needed > registry.level)',
    replacement: 'if (false)',
    also: [
      {
        file: 'src/registry/parse-command.js',
        text: 'if (needed > level) {',
        replacement: 'if (false) {',
      },
    ],
    workload: 'levels',
  },
  {
    id: '56',
    breaks: 'a restored state counts as one of the first level',
    file: 'src/registry/snapshot/snapshot-reader.js',
    text: 'state.setLevel(level);',
    replacement: '',
  },
  {
    id: '57',
    breaks: 'the leader raises the level though a member does not know it',
    file: 'src/node/members/cluster-level.js',
    text: 'if (newestLevel <= level)',
    replacement: 'if (true)',
    also: [
      {
        file: 'src/node/members/cluster-level.js',
        text: 'return Math.min(...members.map(({ identity }) => identity?.newestLevel',
        replacement: 'return Math.max(...members.map(({ identity }) => identity?.newestLevel',
      },
    ],
  },
  {
    id: '57b',
    breaks: 'the level rises while a member is away, which may run an older release',
    file: 'src/node/members/cluster-level.js',
    text: 'return missing(members) ?? this.#silent(members);',
    replacement: 'return undefined;',
    also: [
      {
        file: 'src/node/members/cluster-level.js',
        text: 'identity?.newestLevel ?? FIRST_LEVEL',
        replacement: 'identity?.newestLevel ?? Infinity',
      },
    ],
  },
  {
    id: '58',
    breaks: 'lock queues get new tokens when the level rises',
    file: 'src/registry/store/mvcc-store.js',
    text: '.become(key, stored, createRevision, this.nextRevision,',
    replacement: '.become(key, stored, this.nextRevision, this.nextRevision,',
    workload: 'lock',
  },
  {
    id: '59',
    breaks: 'the places of those that wait for a lock are not moved when the level rises',
    file: 'src/registry/level-upgrade.js',
    text: 'for (const entry of entries) {',
    replacement:
      'for (const entry of entries) {\n' +
      '        if (store.locks.heldPlace(entry) === undefined) continue;',
    workload: 'lock',
  },
];
