/** Bugs in the log: in how entries are sent, stored, committed, kept and recovered. */
import type { Mutant } from './mutant.ts';

const FOLLOWING = 'src/raft/following.js';
const COMMIT = 'src/raft/commit.js';

export const replicationMutants: readonly Mutant[] = [
  {
    id: '6',
    breaks: 'entries of earlier terms are committed by counting replicas',
    foundBy: 'commit-term',
    file: COMMIT,
    text: 'if (log.termAt(index) !== core.term)',
    replacement: 'if (log.termAt(index) === undefined)',
    explored: { timeouts: 2, commands: 1, cuts: 1, singleEntries: true },
  },
  {
    id: '7',
    breaks: 'a follower does not check the term of the preceding entry',
    foundBy: 'log-matching',
    file: FOLLOWING,
    text: 'core.log.matches(prevIndex, prevTerm);',
    replacement: 'prevIndex <= core.log.lastIndex;',
    explored: { timeouts: 2, commands: 1, cuts: 1 },
  },
  {
    id: '8',
    breaks: 'entries that conflict with those of the leader are kept',
    foundBy: 'acknowledged-match',
    file: FOLLOWING,
    text: 'core.log.matches(entry.index, entry.term);',
    replacement: 'entry.index <= core.log.lastIndex;',
    explored: { timeouts: 1, commands: 1, cuts: 1 },
  },
  {
    id: '9',
    breaks: 'every append truncates the log at its first entry, even without a conflict',
    foundBy: 'needless-cut',
    file: FOLLOWING,
    text: 'while (at < entries.length && isHeld(core, entries[at]))',
    replacement: 'while (at < entries.length && entries[at].index <= core.commitIndex)',
    explored: { commands: 2, repeats: 1, singleEntries: true },
  },
  {
    id: '10',
    breaks:
      "a follower adopts the leader's commit index, even beyond the entries that it has matched",
    foundBy: 'node-died',
    file: FOLLOWING,
    text: 'const commit = logIndex(Math.min(message.commit, matchIndex));',
    replacement: 'const commit = message.commit;',
    explored: { commands: 2, cuts: 1, singleEntries: true },
  },
  {
    id: '12',
    breaks: 'a follower accepts appends from the leader of an earlier term',
    foundBy: 'acknowledged-leader',
    file: 'src/raft/dispatch.js',
    text: 'appendRequest: rejectStaleAppend,',
    replacement: 'appendRequest: handleAppend,',
    explored: { isEmpty: true, timeouts: 2 },
  },
  {
    id: '13',
    breaks: 'a follower acknowledges its whole log, not only what the append covered',
    foundBy: 'acknowledged-match',
    file: FOLLOWING,
    text: 'const matchIndex = logIndex(prevIndex + entries.length);',
    replacement: 'const matchIndex = core.log.lastIndex;',
    // Holdfast's leader resends exactly from the first conflict, which would hide the bug. Raft
    // allows resending from any earlier index, so this edit does that.
    also: [
      {
        file: 'src/raft/replication.js',
        text: 'const agreed = core.log.lastAtMost(result.hintIndex, result.hintTerm);',
        replacement:
          'const exact = core.log.lastAtMost(result.hintIndex, result.hintTerm);\n' +
          '            const agreed = Math.max(0, exact - 4);',
      },
    ],
    explored: { timeouts: 2, commands: 1, cuts: 1, singleEntries: true },
  },
  {
    id: '20',
    breaks: 'entries are acknowledged before they are durable',
    foundBy: 'vote-durable',
    file: 'src/node/main-loop.js',
    text: 'writer.write(output.persist, output.sendAfterPersist);',
    replacement:
      'for (const message of output.sendAfterPersist) this.#send(message);\n' +
      '        writer.write(output.persist, []);',
  },
  {
    id: '20b',
    breaks:
      'a leader counts itself towards the quorum for entries that are not on its own disk yet',
    foundBy: 'commit-term',
    file: COMMIT,
    text: 'id === core.id ? log.persistedIndex :',
    replacement: 'id === core.id ? log.lastIndex :',
    explored: { commands: 1, slowWrites: 1 },
  },
  {
    id: '22',
    breaks: 'a snapshot is labelled with an index one lower than that of its state',
    foundBy: 'durability',
    file: 'src/node/snapshots/snapshot-saver.js',
    text: 'const meta = { index, term, time,',
    replacement: 'const meta = { index: index - 1, term, time,',
  },
  {
    id: '26',
    breaks: 'a damaged entry in the middle of a log is treated as the end of the log',
    foundBy: 'durability',
    file: 'src/log-store/block-backend.js',
    text: 'this.#recoverBlock(first, bytes, visitAll);',
    replacement:
      'if (isWhole) try { this.#recoverBlock(first, bytes, visitAll); } catch { isWhole = false; }',
    also: [
      {
        file: 'src/log-store/block-backend.js',
        text: "const head = await this.#decoded('head', decodeHead);",
        replacement: "const head = await this.#decoded('head', decodeHead); let isWhole = true;",
      },
      {
        file: 'src/log-store/block-backend.js',
        text: 'this.#checkHead(head);',
        replacement: 'void head;',
      },
      {
        file: 'src/log-store/block-backend.js',
        text: 'if (mark !== undefined)\n            this.#checkMark(',
        replacement: 'if (false)\n            this.#checkMark(',
      },
    ],
  },
  {
    id: '89',
    breaks: 'the membership read from the log stays in a buffer that the store reuses',
    foundBy: 'node-died',
    file: 'src/log-store/log-summary.js',
    text: 'new Uint8Array(entry.data)',
    replacement: 'entry.data',
  },
  {
    id: '34',
    breaks: 'a write that completes late marks the entries that have replaced its own as durable',
    foundBy: 'node-died',
    file: 'src/raft/persist-tracker.js',
    text: 'write.covers = logIndex(Math.min(write.covers, last));',
    replacement: 'void write;',
    explored: { timeouts: 1, commands: 1, slowWrites: 1 },
  },
  {
    id: '35',
    breaks:
      'a follower that rejects an append always hints at its last entry, and the leader trusts ' +
      'the hint',
    foundBy: 'liveness',
    file: FOLLOWING,
    text: 'const hintIndex = log.lastAtMost(candidate, message.prevTerm);',
    replacement: 'const hintIndex = candidate;',
    also: [
      {
        file: 'src/raft/replication.js',
        text: 'const agreed = core.log.lastAtMost(result.hintIndex, result.hintTerm);',
        replacement: 'const agreed = result.hintIndex;',
      },
      {
        // Without this edit the leader would still go back by at least one entry, and eventually
        // find the matching index.
        file: 'src/raft/progress.js',
        text: 'Math.min(prev, agreed + 1)',
        replacement: 'agreed + 1',
      },
    ],
    explored: { timeouts: 2, commands: 1, cuts: 1, singleEntries: true },
  },
  {
    id: '36',
    breaks: 'vote and term are written separately, not atomically',
    foundBy: 'one-vote',
    file: 'src/node/disk/disk-writer.js',
    text: 'const writing = this.#store.write(batch);',
    replacement:
      'const { metadata } = batch;\n' +
      '        const { term } = this.#store.getMetadata();\n' +
      '        const writing = metadata === undefined ? this.#store.write(batch)\n' +
      '            : this.#store.write({ metadata: { ...metadata, term } })\n' +
      '                .then(() => this.#store.write(batch));',
  },
  {
    id: '37',
    breaks: 'bytes in flight are still counted after replication to a follower was reset',
    foundBy: 'node-died',
    file: 'src/raft/inflight-window.js',
    text: '        this.#head = 0;\n        this.#bytes = 0;',
    replacement: '        this.#head = 0;',
    explored: { commands: 1, cuts: 1 },
  },
];
