/** Bugs in the client's pages, watches and `local` reads. */
import { ONE_MACHINE, type Mutant } from './mutant.ts';

export const readMutants: readonly Mutant[] = [
  {
    id: 'page-latest',
    breaks: 'a page reports the latest revision instead of the one that it read',
    foundBy: 'call-results',
    file: 'src/client/calls/reads.js',
    text: 'query.revision === 0 ? result.revision : query.revision',
    replacement: 'result.revision',
    workload: ONE_MACHINE,
  },
  {
    id: 'page-no-start',
    breaks: 'a descending list has no lower bound',
    foundBy: 'call-results',
    file: 'src/client/values/records.js',
    text: 'if (first > start)',
    replacement: 'if (first > start && !options.descending)',
    workload: ONE_MACHINE,
  },
  {
    id: 'watch-silences',
    breaks: 'a watch from a future revision makes later watches of its client begin there too',
    foundBy: 'call-results',
    file: 'src/client/watches/watch-stream.js',
    text: 'this.#keepsUp ??= true;',
    replacement: 'this.#keepsUp ??= true; this.#options.calls.noteSeen(revision);',
    workload: ONE_MACHINE,
  },
  {
    id: 'local-stale',
    breaks: "a local read on a node that lags misses its client's own write",
    foundBy: 'workload',
    file: 'src/client/keys/local-reads.js',
    text: 'revisionOf(result) >= seenRevision',
    replacement: 'true',
    workload: 'holds',
    nodes: 3,
    extras: ['cutOffNodes'],
  },
  {
    id: 'local-waits',
    breaks: 'a replica that has lost its leader sends local reads to that leader',
    foundBy: 'workload',
    file: 'src/node/running-state.js',
    text: 'raft.isBehind ||',
    replacement: 'raft.isBehind || raft.leader === undefined ||',
    workload: 'holds',
    nodes: 3,
    extras: [],
  },
];
