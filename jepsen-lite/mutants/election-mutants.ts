/** Bugs of terms, votes, elections and leadership. */
import type { Mutant } from './mutant.ts';

const DISPATCH = 'src/raft/dispatch.js';
const ELECTIONS = 'src/raft/elections.js';
const QUORUM = 'src/raft/quorum.js';

export const electionMutants: readonly Mutant[] = [
  {
    id: '1',
    breaks: 'a voter ignores the vote that it has already given',
    foundBy: 'vote-durable',
    file: ELECTIONS,
    text: 'const free = core.votedFor === undefined && core.leader === undefined;',
    replacement: 'const free = core.leader === undefined;',
    explored: { isEmpty: true, timeouts: 2 },
  },
  {
    id: '2',
    breaks: 'a vote is granted before term and vote are durable',
    foundBy: 'vote-durable',
    file: ELECTIONS,
    text: "core.out.sendAfterPersist.push({\n        type: 'voteResponse',",
    replacement: "core.out.sendNow.push({\n        type: 'voteResponse',",
    explored: { isEmpty: true, timeouts: 1 },
  },
  {
    id: '3',
    breaks: 'the longer log counts as more up to date, regardless of its last term',
    foundBy: 'vote-up-to-date',
    file: 'src/raft/core.js',
    text: 'return lastTerm > log.lastTerm ||',
    replacement: 'return lastIndex >= log.lastIndex ||',
    explored: { timeouts: 2, commands: 1, cuts: 1 },
  },
  {
    id: '4',
    breaks: "a candidate whose log equals the voter's gets no vote",
    foundBy: 'liveness',
    file: 'src/raft/core.js',
    text: '(lastTerm === log.lastTerm && lastIndex >= log.lastIndex)',
    replacement: '(lastTerm === log.lastTerm && lastIndex > log.lastIndex)',
    explored: { timeouts: 1 },
  },
  {
    id: '5',
    breaks: 'half of the voters, rounded down, count as a majority',
    foundBy: 'election-quorum',
    file: QUORUM,
    text: 'return Math.floor(voters / 2) + 1;',
    replacement: 'return Math.max(1, Math.floor(voters / 2));',
    explored: { isEmpty: true, timeouts: 1 },
  },
  {
    id: '11',
    breaks: 'a higher term in a response does not make a leader step down',
    foundBy: 'liveness',
    file: DISPATCH,
    text: 'if (message.term > core.term && carriesSenderTerm(message)) {',
    replacement:
      "const isResponse = message.type.endsWith('Response');\n" +
      '    if (message.term > core.term && carriesSenderTerm(message) && !isResponse) {',
    explored: { timeouts: 1, cuts: 1 },
  },
  {
    id: '14',
    breaks: 'votes of an earlier term are counted',
    foundBy: 'election-quorum',
    file: DISPATCH,
    text: 'voteResponse: ofOldTerm,',
    replacement:
      'voteResponse: (core, m) => {\n' +
      "        if (core.role.type === 'candidate') handleVoteResponse(core, core.role, m);\n" +
      '    },',
    explored: { isEmpty: true, timeouts: 2 },
  },
  {
    id: '15',
    breaks: 'a duplicated vote counts twice',
    foundBy: 'election-quorum',
    file: ELECTIONS,
    text: '(granted ? role.votes.granted : role.votes.rejected).add(from);',
    replacement:
      'const tally = granted ? role.votes.granted : role.votes.rejected;\n' +
      '    const other = otherVoters(core).find((id) => !tally.has(id));\n' +
      '    tally.add(tally.has(from) && other !== undefined ? other : from);',
    nodes: 5,
    explored: { nodes: 4, isEmpty: true, timeouts: 1, repeats: 1 },
  },
  {
    id: '16',
    breaks: 'a new leader does not append a no-op entry',
    foundBy: 'node-died',
    file: 'src/raft/leading.js',
    text: "appendOwn(core, role, 'noop', core.options.openingNote?.(time) ?? NO_BYTES, time);",
    replacement: '',
    explored: { isEmpty: true, timeouts: 1 },
  },
  {
    id: '24',
    breaks: 'a second membership change begins before the first is committed',
    foundBy: 'node-died',
    file: 'src/raft/membership-changes.js',
    text: 'return isUnsettled(core) || !termHasCommitted(core, role);',
    replacement: 'return false;',
    explored: { changes: 1 },
  },
  {
    id: '25',
    breaks: 'proposals are accepted during a transfer of leadership',
    foundBy: 'transfer',
    file: 'src/raft/leader-log.js',
    text:
      'if (role.transfer !== undefined)\n' +
      "        return { type: 'refused', reason: 'transferring' };",
    replacement: '',
    explored: { commands: 1, transfers: 1 },
  },
  {
    id: '25b',
    breaks: 'leadership is transferred to a node that has not caught up',
    foundBy: 'transfer',
    file: 'src/raft/transfer.js',
    text: 'return progress.get(transfer.to)?.match === log.lastIndex;',
    replacement: 'return progress.has(transfer.to);',
    explored: { commands: 1, transfers: 1 },
  },
  {
    id: '31',
    breaks: 'a pre-vote counts as a vote',
    foundBy: 'election-quorum',
    file: DISPATCH,
    text: "preVoteResponse: ignored('the pre-vote is over, and the election has begun'),",
    replacement: 'preVoteResponse: handleVoteResponse,',
    explored: { isEmpty: true, timeouts: 1 },
  },
  {
    id: '32',
    breaks: 'a joint membership elects by a majority of the union of both sets',
    foundBy: 'election-quorum',
    file: QUORUM,
    text: 'const incoming = majorityOutcome(voters, votes);',
    replacement:
      'const union = [...new Set([...voters, ...outgoing])];\n' +
      '    const incoming = majorityOutcome(union, votes);\n' +
      '    if (outgoing.length > 0) return incoming;',
    explored: { timeouts: 1, changes: 1 },
  },
  {
    id: '33',
    breaks: 'a membership stays active although its entry was truncated from the log',
    foundBy: 'node-died',
    file: 'src/raft/following.js',
    text: 'if (core.memberships.truncateFrom(first))\n            core.announceMembership();',
    replacement: '',
    explored: { timeouts: 1, changes: 1, cuts: 1 },
  },
  {
    id: '38',
    breaks: 'learners count towards the quorum that commits an entry',
    foundBy: 'commit-term',
    file: 'src/raft/commit.js',
    text: 'const { voters, outgoing } = core.membership;',
    replacement:
      'const { outgoing, learners } = core.membership;\n' +
      '    const voters = [...core.membership.voters, ...learners];',
    explored: { commands: 1, changes: 1 },
  },
  {
    id: '90',
    breaks: 'a node that is still applying its log is elected like any other',
    foundBy: 'liveness',
    file: 'src/raft/raft.js',
    text: 'this.#core.machineIndex = index;',
    replacement: '',
    nodes: 3,
    extras: ['slowApplying'],
  },
  {
    id: '54',
    breaks: "a node's vote counts although the membership records another store for it",
    foundBy: 'leader-completeness',
    file: 'src/raft/core.js',
    text: 'hasPart(membership) && memberOf(membership, this.id)?.storeId === this.options.storeId',
    replacement: 'hasPart(membership)',
    // Candidates do not count such a vote either, and each of the two checks is enough alone.
    also: [
      {
        file: 'src/node/members/peers.js',
        text: 'return recorded === abandonedStoreId(storeId);',
        replacement: 'return true;',
      },
    ],
  },
];
