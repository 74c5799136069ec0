/** Authorization bugs, most of them like those that other systems have had. */
import type { Mutant } from './mutant.ts';

const RIGHTS = 'rights';

export const rightsMutants: readonly Mutant[] = [
  {
    id: 'rights-nested',
    breaks: 'the branches of nested transactions require no permissions',
    foundBy: 'rights',
    file: 'src/registry/authorization/command-permissions.js',
    text: 'permissionsForTxn(op, now, all);',
    replacement: ';',
    workload: RIGHTS,
  },
  {
    id: 'rights-watch',
    breaks: 'a watch continues after its client has lost read permission',
    foundBy: 'rights',
    file: 'src/server/watches/watch-hub.js',
    text: 'if (watcher.rights === rights)',
    replacement: 'if (true)',
    workload: RIGHTS,
  },
  {
    id: 'rights-seed',
    breaks: 'a cluster that is restored from a backup is open to all clients',
    foundBy: 'restored-rights',
    file: 'src/registry/snapshot/seed.js',
    text: 'raised.rights = raised.rights.with(rights.records);',
    replacement: '',
    workload: RIGHTS,
    extras: ['restores'],
  },
  {
    id: 'rights-forged',
    breaks: 'a node trusts the login that a client has written into its command',
    foundBy: 'rights',
    file: 'src/registry/schema/codec/command.js',
    text: 'tag === undefined || tag === LOGIN_TAG ||',
    replacement: 'tag === undefined ||',
    also: [
      {
        file: 'src/server/requests/proposals.js',
        text: 'withLogin(this.#ends.login, command)',
        replacement: 'command[5] === 0x1f ? command : withLogin(this.#ends.login, command)',
      },
    ],
    workload: RIGHTS,
  },
  {
    id: 'rights-restart',
    breaks:
      'a restarted node authorizes by the stale permissions in its snapshot until it hears ' +
      'from a leader',
    foundBy: 'enforced-rights',
    file: 'src/server/auth/rights-recovery.js',
    text: 'appliedIndex >= Math.min(replayTarget, lastChange)',
    replacement: 'true',
    workload: RIGHTS,
  },
  {
    id: 'rights-empty',
    breaks: 'a node with an empty store is open to all clients until it has received the state',
    foundBy: 'rights',
    file: 'src/node/apply/replay-target.js',
    text: 'this.#isAdmitted ? this.#raft.inheritedIndex : Infinity',
    replacement: 'this.#raft.inheritedIndex',
    workload: RIGHTS,
    extras: ['reinstall'],
  },
  {
    id: 'rights-reinstall',
    breaks:
      'the program that embeds a node writes as the anonymous user while the node is reinstalled',
    foundBy: 'rights',
    file: 'src/server/auth/logins.js',
    text: 'previousLevel === undefined && this.recovery.isBlank',
    replacement: 'false',
    workload: RIGHTS,
    extras: ['reinstall'],
  },
  {
    id: 'rights-token',
    breaks: 'an expired token works until a leader removes it',
    foundBy: 'enforced-rights',
    file: 'src/server/auth/logins.js',
    text: 'date !== Infinity && date <= this.date',
    replacement: 'false',
    workload: RIGHTS,
  },
  {
    id: 'rights-compact',
    breaks: 'the leader proposes the compaction that a full cluster needs as the anonymous user',
    foundBy: 'convergence',
    file: 'src/registry/leader/leader-side.js',
    text: 'mayHaveLogin ? { ...BARE_HEADER, login: NODE } : BARE_HEADER',
    replacement: 'BARE_HEADER',
    workload: RIGHTS,
    extras: ['memory'],
  },
];
