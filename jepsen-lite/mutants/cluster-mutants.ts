/**
 * Bugs in a cluster's bootstrap, in its membership, and in the assumptions that nodes make about
 * each other.
 */
import type { Mutant } from './mutant.ts';

export const clusterMutants: readonly Mutant[] = [
  {
    id: '80',
    breaks:
      'a node accepts nodes of another cluster, and stays connected to them once it has joined one',
    foundBy: 'one-cluster',
    file: 'src/node/members/peers.js',
    text: "return clusterId === own || own === '';",
    replacement: 'return true;',
    also: [
      {
        file: 'src/node/members/peers.js',
        text: 'this.#options.transport.identityChanged();',
        replacement: '',
      },
      {
        file: 'src/node/members/peers.js',
        text: "if (peer.clusterId === '' || peer.clusterId === clusterId)",
        replacement: 'if (true)',
      },
    ],
    extras: ['neighbour'],
  },
  {
    id: '81',
    breaks:
      'a node bootstraps a cluster once it has met all peers, even if they agreed on another ' +
      'cluster',
    foundBy: 'liveness',
    file: 'src/node/bootstrap/bootstrap.js',
    text: 'if (peers.size === 1) {',
    replacement: 'if (this.missing().length === 0) {',
    extras: ['founding'],
  },
  {
    id: '82',
    breaks: 'each restore of a backup raises revisions by the same amount',
    foundBy: 'given-once',
    file: 'src/node/bootstrap/seed.js',
    text: 'environment.date?.() ?? 0',
    replacement: '0',
    extras: ['restores'],
  },
  {
    id: '83',
    breaks: 'nodes use the election timeout from their own settings, not the one in the membership',
    foundBy: 'read-fresh',
    file: 'src/node/runtime/raft-options.js',
    text: 'tickSettings(following(settings, electionTimeoutMs))',
    replacement: 'tickSettings(settings)',
    workload: 'lease',
    extras: ['settings'],
  },
  {
    id: '84',
    breaks: 'a replica skips a command when it runs out of memory to apply it',
    foundBy: 'apply-order',
    file: 'src/node/apply/machine-calls.js',
    text: 'throw applyFailure(entry.index, error, this.#skips.withCurrentPart());',
    replacement: '{ }',
    extras: ['apply'],
  },
  {
    id: '88',
    breaks: 'reads are served while a command is only partly applied',
    foundBy: 'node-died',
    file: 'src/node/apply/applier.js',
    text: 'return !this.#restoring && !this.#calls.isUnfinished;',
    replacement: 'return !this.#restoring;',
    extras: ['steps'],
  },
  {
    id: '85',
    breaks: 'two processes with copies of one store are in the cluster at the same time',
    foundBy: 'election-quorum',
    file: 'src/transport/duplicate-node.js',
    text: 'return a.id === b.id && a.storeId === b.storeId',
    replacement: 'return false',
    extras: ['copies'],
  },
  {
    id: '400',
    breaks: 'a node rejoins the cluster with an older copy of its store',
    foundBy: 'older-copy',
    file: 'src/node/members/known-positions.js',
    text: 'if (!isOlder || known.startId === start.startId)',
    replacement: 'if (true)',
    extras: ['olderCopies'],
  },
  {
    id: '310',
    breaks: 'a store opens without its journal, and loses acknowledged writes',
    foundBy: 'durability',
    file: 'jepsen-lite/simulation/medium.js',
    text: 'if (this.#disk.lacksJournal)',
    replacement: 'if (false)',
    extras: ['journals'],
  },
  {
    id: '311',
    breaks:
      'a process that was frozen acknowledges a write although another process now owns its store',
    foundBy: 'one-owner',
    file: 'src/log-store/block-backend.js',
    text: 'pending.then(() => this.#checkNotLost())',
    replacement: 'pending',
    // Without this edit, the node would detect the loss by itself before it responds.
    also: [
      {
        file: 'src/node/disk/disk-writer.js',
        text: 'this.#stopped ? undefined : this.#store.ownershipLost?.()',
        replacement: 'undefined',
      },
    ],
    nodes: 1,
    extras: ['frozenOwners'],
  },
  {
    id: '86',
    breaks: 'a node looks for members at their old addresses, not at those in its peer list',
    foundBy: 'liveness',
    file: 'src/node/members/peer-addresses.js',
    text:
      'const known = [' +
      'this.#seen.get(id), this.#listed.get(id), membership?.members[id]?.address];',
    replacement:
      'const member = membership?.members[id];\n' +
      '        const listed = member === undefined ? this.#listed.get(id) : member.address;\n' +
      '        const known = [this.#seen.get(id), listed];',
    extras: ['addresses'],
  },
  {
    id: '410',
    breaks: 'a node with an empty disk trusts no peer once it has chosen its cluster',
    foundBy: 'convergence',
    file: 'src/node/members/known-members.js',
    text: 'if (!this.#isNamedBy(membership))',
    replacement: 'if (membership === undefined)',
    also: [
      {
        file: 'src/transport/tcp/peer-verifier.js',
        text: 'return Object.keys(this.#options.members()).length === 0;',
        replacement:
          'const { clusterId, foundingPeers } = this.#options.identity();\n' +
          "        return clusterId === '' && foundingPeers === '';",
      },
    ],
    extras: ['certificates'],
  },
  {
    id: '87',
    breaks: 'a leader accepts writes that exceed the memory limit',
    foundBy: 'node-died',
    file: 'src/node/members/state-capacity.js',
    text: 'if (growth === undefined) {',
    replacement: 'if (growth < 0) {',
    extras: ['memory'],
  },
];
