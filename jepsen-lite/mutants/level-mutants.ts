/** Bugs in a cluster whose level rises, as it does when its nodes are upgraded one by one. */
import type { Mutant } from './mutant.ts';

export const levelMutants: readonly Mutant[] = [
  {
    id: '55',
    breaks:
      'a command that requires level 2 is appended and applied before the cluster has that level',
    foundBy: 'level-command',
    file: 'src/server/requests/command-rules.js',
    text: 'if (needed > registry.level && needed > reachable)',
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
    breaks: 'a state restored from a snapshot is treated as level 1',
    foundBy: 'state-equal',
    file: 'src/registry/snapshot/snapshot-reader.js',
    text: 'state.setLevel(level);',
    replacement: '',
  },
  {
    id: '57',
    breaks: 'the leader raises the cluster level although a member does not support it',
    foundBy: 'level-known',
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
    breaks:
      'the cluster level is raised while a member, which may run an older release, is unreachable',
    foundBy: 'level-known',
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
    breaks: 'lock queue entries get new fencing tokens when the cluster level is raised',
    foundBy: 'lock',
    file: 'src/registry/store/mvcc-store.js',
    text: '.become(key, stored, createRevision, this.nextRevision,',
    replacement: '.become(key, stored, this.nextRevision, this.nextRevision,',
    workload: 'lock',
  },
  {
    id: '59',
    breaks: 'the queue entries of lock waiters are not migrated when the cluster level is raised',
    foundBy: 'node-died',
    file: 'src/registry/level-upgrade.js',
    text: 'for (const entry of entries) {',
    replacement:
      'for (const entry of entries) {\n' +
      '        if (store.locks.heldQueueEntry(entry) === undefined) continue;',
    workload: 'lock',
  },
];
