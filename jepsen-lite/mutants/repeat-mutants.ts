/**
 * Bugs that show only when a message or a call arrives twice, or late. They run with the default
 * options of `simulate`, which also shows that enough seeds have such events.
 */
import type { Mutant } from './mutant.ts';

const DISPATCH = 'src/raft/dispatch.js';
const SNAPSHOT_RECEIVING = 'src/raft/snapshot-receiving.js';
const FORWARD_RECEIVER = 'src/node/calls/forward-receiver.js';
const FORWARD_SENDER = 'src/node/calls/forward-sender.js';

export const repeatMutants: readonly Mutant[] = [
  {
    id: 'again-append-response',
    breaks: 'a leader counts an append response of an earlier term',
    foundBy: 'node-died',
    file: DISPATCH,
    text: 'appendResponse: ofOldTerm,',
    replacement:
      "appendResponse: (core, m) => core.role.type === 'leader' && " +
      'handleAppendResponse(core, core.role, m),',
  },
  {
    id: 'again-transfer',
    breaks: 'a follower campaigns when a leadership transfer from an earlier term arrives',
    foundBy: 'node-died',
    file: DISPATCH,
    text: 'timeoutNowRequest: ofOldTerm,',
    replacement: 'timeoutNowRequest: (core, m) => handleTimeoutNow(core, { from: core.leader }),',
  },
  {
    id: 'again-vote',
    breaks: 'a duplicate vote request is granted before the vote is durable',
    foundBy: 'vote-durable',
    file: 'src/raft/elections.js',
    text: 'const free = ',
    replacement:
      'if (core.votedFor === message.from) {\n' +
      "  const response = { type: 'voteResponse', term: core.term, granted: true };\n" +
      '  return void core.out.sendNow.push({ ...response, from: core.id, to: message.from });\n' +
      '}\n' +
      'const free = ',
    explored: { isEmpty: true, timeouts: 1, repeats: 1, slowWrites: 1 },
  },
  {
    id: 'again-read-response',
    breaks: 'a duplicate read index response serves reads that began later',
    foundBy: 'read-fresh',
    file: 'src/raft/reads.js',
    text: ' || !forwardedReads.has(message.context)',
    replacement: '',
  },
  {
    id: 'again-read-context',
    breaks: 'a read index from before a restart serves a new read',
    foundBy: 'read-fresh',
    file: 'src/node/calls/reads.js',
    text: 'firstIdOfIncarnation(runtime.environment.random())',
    replacement: '0',
  },
  {
    id: 'again-opening',
    breaks: 'a duplicate of an opening command opens a second session',
    foundBy: 'exactly-once',
    file: 'src/registry/store/tickets.js',
    text: 'this.#open.set(id, session);',
    replacement: '',
  },
  {
    id: 'again-opening-ended',
    breaks: 'an opening command is executed again after its session has ended',
    foundBy: 'exactly-once',
    file: 'src/registry/store/tickets.js',
    text: 'if (spent.has(ticket.id))',
    replacement: 'if (false)',
  },
  {
    id: 'again-snapshot',
    breaks: 'a duplicate snapshot replaces a newer state',
    foundBy: 'node-died',
    file: SNAPSHOT_RECEIVING,
    text: 'if (message.snapshot.index <= core.commitIndex) {',
    replacement: 'if (message.snapshot.index === core.commitIndex) {',
    also: [
      {
        file: SNAPSHOT_RECEIVING,
        text: 'result.complete && index > core.commitIndex',
        replacement: 'result.complete',
      },
    ],
  },
  {
    id: 'again-chunk',
    breaks: 'a snapshot chunk that arrives twice is stored twice',
    foundBy: 'durability',
    file: 'src/node/snapshots/snapshot-receiver.js',
    text: 'chunk.offset !== staging.nextOffset',
    replacement: 'chunk.offset > staging.nextOffset',
  },
  {
    id: 'again-forward-term',
    breaks: 'a leader accepts a forwarded request of an earlier term',
    foundBy: 'exactly-once',
    file: FORWARD_RECEIVER,
    text: ' || this.#raft.term !== work.term',
    replacement: '',
  },
  {
    id: 'again-forward-memory',
    breaks: 'a leader remembers only the last few forwarded requests',
    foundBy: 'exactly-once',
    file: FORWARD_RECEIVER,
    text: 'taken.ids.add(requestId);',
    replacement: 'taken.ids.add(requestId).delete(requestId - 16);',
  },
  {
    id: 'again-forward-id',
    breaks: 'a restarted follower reuses the ids of its forwarded requests',
    foundBy: 'acknowledged-in-log',
    file: FORWARD_SENDER,
    text: 'firstIdOfIncarnation(runtime.environment.random())',
    replacement: '0',
  },
  {
    id: 'again-renewal',
    breaks: 'a duplicate response to a forwarded session renewal counts for the next renewal',
    foundBy: 'sessions',
    file: FORWARD_SENDER,
    text: 'const { requestId, result } = response;',
    replacement:
      'let { requestId, result } = response;\n' +
      "const isRenewal = (id) => this.#outstanding.get(id)?.kind === 'leaderQuery';\n" +
      'this.renewals ??= new Set();\n' +
      'if (isRenewal(requestId)) this.renewals.add(requestId);\n' +
      'else if (this.renewals.has(requestId)) {\n' +
      '  requestId = [...this.#outstanding.keys()].find(isRenewal) ?? requestId;\n' +
      '}',
  },
  {
    id: 'again-unlock',
    breaks: 'a retried unlock runs again, and fails',
    foundBy: 'exactly-once',
    file: 'src/registry/apply.js',
    text: "if (verdict.type === 'answered')",
    replacement: "if (verdict.type === 'answered' && command.type !== 'unlock')",
  },
  {
    id: 'again-rejection',
    breaks: 'a command that the registry has rejected runs when it is retried',
    foundBy: 'exactly-once',
    file: 'src/registry/apply.js',
    text: 'session.window.record(sequence,',
    replacement: "if (result.type !== 'error') session.window.record(sequence,",
  },
  {
    id: 'again-trimmed',
    breaks: 'the registry drops one cached result more than the client has acknowledged',
    foundBy: 'exactly-once',
    file: 'src/registry/apply.js',
    text: 'window.acknowledge(header.acknowledged);',
    replacement: 'window.acknowledge(Math.min(header.acknowledged + 1, header.sequence - 1));',
  },
  {
    id: 'again-acknowledged',
    breaks: 'a client acknowledges earlier writes of a batch that still wait for their results',
    foundBy: 'exactly-once',
    file: 'src/client/calls/registry-calls.js',
    text: 'sequencer === undefined ? 0 : sequencer.acknowledged;',
    replacement: 'sequencer === undefined ? 0 : sequence - 1;',
  },
  {
    id: 'again-events',
    breaks: 'a watch delivers events that arrive twice',
    foundBy: 'watch',
    file: 'src/client/watches/watch-stream.js',
    text: 'if (revision.revision < this.#next)',
    replacement: 'if (false)',
  },
];
