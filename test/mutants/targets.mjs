/** The code that is mutated, in three groups, and the tests that may kill its mutants. */
import { readdirSync } from 'node:fs';
import { storedTimes } from '../runner/times.mjs';

/** A path that ends with a slash is a folder. A sample has equally many mutants of each group. */
export const GROUPS = {
  raft: ['src/raft/'],
  commands: ['src/registry/commands/'],
  retries: [
    'src/base/backoff',
    'src/client/calls/retry-with-backoff',
    'src/client/calls/query-sender',
    'src/client/calls/registry-calls',
    'src/client/calls/write-sequencer',
    'src/client/link/retrying-link',
    'src/client/link/connection',
    'src/client/link/write-batcher',
    'src/client/link/pending-call',
    'src/client/link/resumable-watch',
    'src/client/sessions/renewals',
    'src/client/watches/watch-stream',
    'src/node/calls/forward-receiver',
    'src/node/calls/forward-sender',
    'src/node/calls/proposals',
    'src/node/snapshots/snapshot-receiver',
    'src/node/snapshots/snapshot-sender',
    'src/registry/apply',
    'src/registry/batch',
    'src/registry/queries/watch-resumption',
    'src/registry/store/dedup-window',
    'src/server/watches/watcher',
    'src/transport/tcp/peer-link',
  ],
};
/** This file only asserts, so a correct core cannot show that one of its checks is missing. */
const LEFT_OUT = ['src/raft/invariants.js'];
/** For each module of `src`, how the paths of its tests begin. They are tried in this order. */
const TESTS = {
  base: ['base/'],
  raft: ['raft/', 'node/'],
  registry: ['registry/', 'machine/', 'server/login-e'],
  client: ['client/'],
  node: ['node/'],
  server: ['server/watch', 'client/watch'],
  transport: ['transport/tcp', 'transport/transports'],
};

/** Returns the files of a group, as paths within the build. */
export function filesOf(group) {
  const paths = GROUPS[group].flatMap((path) =>
    path.endsWith('/') ? readdirSync(path).map((name) => path + name) : [`${path}.ts`],
  );
  return built(paths.filter((path) => path.endsWith('.ts'))).filter(
    (path) => !LEFT_OUT.includes(path),
  );
}

/** Slower test files would make each surviving mutant take minutes. */
const MAX_TEST_S = 15;

/** Returns the test files for a mutated file, in lists that are tried in turn. */
export function testsFor(file) {
  const times = storedTimes();
  const paths = readdirSync('test', { recursive: true, encoding: 'utf8' })
    .map((name) => `test/${name}`)
    .filter((path) => path.endsWith('.test.ts') && (times[path] ?? 0) <= MAX_TEST_S);
  return TESTS[file.split('/')[1]].map((start) =>
    built(paths.filter((path) => path.startsWith(`test/${start}`))),
  );
}

function built(paths) {
  return paths.map((path) => path.replace(/\.ts$/, '.js')).toSorted();
}
