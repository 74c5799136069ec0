/**
 * Bugs that show only when a message or a call arrives twice, or late. Their runs are those of
 * `simulate` without options, so they also show that enough seeds have such events.
 */
import type { Mutant } from './mutant.ts';

const DISPATCH = 'src/raft/dispatch.js';

export const repeatMutants: readonly Mutant[] = [
  {
    id: 'again-append-response',
    breaks: 'a leader counts an append response of an earlier term',
    file: DISPATCH,
    text: 'appendResponse: ofOldTerm,',
    replacement:
      "appendResponse: (core, m) => core.role.type === 'leader' && " +
      'handleAppendResponse(core, core.role, m),',
  },
  {
    id: 'again-transfer',
    breaks: 'a follower campaigns when a transfer of an earlier term arrives',
    file: DISPATCH,
    text: 'timeoutNowRequest: ofOldTerm,',
    replacement: 'timeoutNowRequest: (core, m) => handleTimeoutNow(core, { from: core.leader }),',
  },
  {
    id: 'again-read-response',
    breaks: 'a read index that arrives again serves the reads that began since',
    file: 'src/raft/reads.js',
    text: ' || !forwardedReads.has(message.context)',
    replacement: '',
  },
  {
    id: 'again-chunk',
    breaks: 'a snapshot chunk that arrives twice is stored twice',
    file: 'src/node/snapshots/snapshot-receiver.js',
    text: 'chunk.offset !== staging.nextOffset',
    replacement: 'chunk.offset > staging.nextOffset',
  },
  {
    id: 'again-forward-memory',
    breaks: 'a leader remembers only the last few forwarded requests',
    file: 'src/node/calls/forward-receiver.js',
    text: 'taken.ids.add(requestId);',
    replacement: 'taken.ids.add(requestId).delete(requestId - 16);',
  },
  {
    id: 'again-forward-id',
    breaks: 'a restarted follower uses the ids of its forwarded requests again',
    file: 'src/node/calls/forward-sender.js',
    text: 'firstIdOfLife(runtime.environment.random())',
    replacement: '0',
  },
  {
    id: 'again-unlock',
    breaks: 'an unlock that is sent again runs again, and fails',
    file: 'src/registry/apply.js',
    text: "if (verdict.type === 'answered')",
    replacement: "if (verdict.type === 'answered' && command.type !== 'unlock')",
  },
  {
    id: 'again-rejection',
    breaks: 'a command that the registry has rejected runs when it is sent again',
    file: 'src/registry/apply.js',
    text: 'session.window.record(sequence,',
    replacement: "if (result.type !== 'error') session.window.record(sequence,",
  },
  {
    id: 'again-trimmed',
    breaks: 'the registry drops one kept result more than the client has acknowledged',
    file: 'src/registry/apply.js',
    text: 'window.acknowledge(header.acknowledged);',
    replacement: 'window.acknowledge(Math.min(header.acknowledged + 1, header.sequence - 1));',
  },
  {
    id: 'again-acknowledged',
    breaks: 'a client acknowledges earlier writes of a batch that still wait for their results',
    file: 'src/client/calls/registry-calls.js',
    text: 'sequencer === undefined ? 0 : sequencer.acknowledged;',
    replacement: 'sequencer === undefined ? 0 : sequence - 1;',
  },
  {
    id: 'again-events',
    breaks: 'a watch delivers events that arrive twice',
    file: 'src/client/watches/watch-stream.js',
    text: 'if (revision.revision < this.#next)',
    replacement: 'if (false)',
  },
];
