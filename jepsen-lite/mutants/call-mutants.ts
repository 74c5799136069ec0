/** Bugs in what calls report, and in how long they wait. */
import type { Mutant } from './mutant.ts';

export const callMutants: readonly Mutant[] = [
  {
    id: 'ended-owner',
    breaks: 'a put for another session that has ended makes the client abandon its own session',
    foundBy: 'session-loss',
    file: 'src/client/calls/other-sessions.js',
    text: "case 'leasePut':",
    replacement: "case 'leasePut': return false;",
    workload: 'outcomes',
  },
  {
    id: 'batch-abort',
    breaks: 'an applied write fails as not-applied when an earlier result aborts its signal',
    foundBy: 'set',
    file: 'src/client/link/write-batcher.js',
    text: 'return batch.map((one) => one.leave());',
    replacement:
      'return { forEach: (deliver) => batch.forEach((one, i) => deliver(one.leave(), i)) };',
    also: [
      {
        file: 'src/client/link/pending-call.js',
        text: 'this.#possibleAttempts > 0;',
        replacement: 'this.#possibleAttempts > 0 && !this.#done;',
      },
      // The bug shows below level 5. An ordered write is not applied after such a result.
      {
        file: 'src/client/calls/registry-calls.js',
        text: "supports(this.link.level ?? 0, 'orderedWrites')",
        replacement: 'false',
      },
    ],
    workload: 'outcomes',
  },
  {
    id: 'late-read-index',
    breaks:
      'a follower abandons a read index request after an election timeout, and sends a new one',
    foundBy: 'liveness',
    file: 'src/raft/reads.js',
    text: 'forwardRead(core, role, leader, context);\n}',
    replacement: 'rejectForwardedReads(core, role);\n}',
    nodes: 3,
    extras: ['slowLinks'],
  },
  {
    id: 'frozen-resend',
    breaks:
      'a follower resends a command to the new leader although the frozen old leader appended it',
    foundBy: 'exactly-once',
    file: 'src/node/calls/forward-sender.js',
    text: '!mayBeCommitted(command, afterIndex)',
    replacement: 'true',
    workload: 'commands',
    nodes: 3,
    extras: ['frozenLeaders'],
  },
  {
    id: 'unbounded-backlog',
    breaks: 'a leader logs all commands of its clients, although it cannot apply them in time',
    foundBy: 'overload',
    file: 'src/node/calls/backlog.js',
    text: 'isCalm && this.#fitting(queued) === queued.length',
    replacement: 'true',
    workload: 'overload',
  },
];
