/** The order of the API's index: the names to learn first, and the task of every other name. */
import type { Declared } from './declarations.ts';

/** How a program writes the name, the declaration that describes it, and its purpose. */
export const FIRST_NAMES: readonly (readonly [call: string, declared: string, use: string])[] = [
  ['Holdfast.service(name)', 'HoldfastService', 'Gives your processes locks, jobs and keys.'],
  ['Holdfast.start(options)', 'Holdfast', 'Runs a node in this process.'],
  ['connect(options)', 'connect', 'Connects to a cluster as a client.'],
  ['new FileLogStore({ path })', 'FileLogStore', "Keeps a node's data in a directory."],
  ['new MemoryLogStore()', 'MemoryLogStore', "Keeps a node's data in memory, for tests."],
  ['registry.withLock(name, options, body)', 'Registry', 'Runs a function under a lock.'],
  ['registry.acquire(name)', 'Registry', 'Acquires a lock that you release yourself.'],
  ['registry.election(name)', 'Election', 'Elects a leader among your processes.'],
  ['registry.get(key)', 'Registry', 'Reads a key.'],
  ['registry.put(key, value)', 'Registry', 'Writes a key.'],
  ['registry.delete(key)', 'Registry', 'Deletes a key.'],
  ['registry.list({ prefix })', 'Registry', 'Reads the keys under a prefix.'],
  ['registry.txn()', 'Transaction', 'Compares and changes several keys atomically.'],
  ['registry.watch({ prefix })', 'Watch', 'Yields changes as they are committed.'],
  ['defineStateMachine(options)', 'defineStateMachine', 'Replicates a state of your own.'],
  ['HoldfastError', 'HoldfastError', 'Has the `code` and the `outcome` of a failed call.'],
];

/**
 * The tasks in the order of the index. Each has words from the paths of the source files that
 * declare its names. A file belongs to the first task that matches.
 */
const TASKS: Readonly<Record<string, RegExp>> = {
  'Run and test a service': /embed\/(service|testing)/,
  'Start and stop a node':
    /embed\/(holdfast|embedded|registry|http|replica|shutdown|thread)|replica-status|time\/env/,
  'Connect to a cluster': /^src\/client\/(api\/)?connect|join-token|client-hello/,
  'Read and write keys':
    /api\/(registry|keys|common|typed-registry)|client\/values|standard-schema|consistency/,
  'Lock, and elect a leader': /api\/(locks|session-locks|elections)|leadership|schema\/types/,
  'Keep sessions': /api\/session|client-info/,
  'Run jobs': /^src\/.*(\bjobs?\b|schedules)/,
  'Run transactions': /^src\/.*transactions/,
  'Watch changes, and read history': /api\/(watches|history)/,
  'Share maps and tables': /api\/(maps|tables|notices)|table-types/,
  'Handle errors': /base\/error/,
  'Write a state machine': /^src\/.*(machine|timer-record|leader-side)/,
  'Manage users and permissions': /api\/access|rights-types/,
  'Set limits and certificates': /limits|runtime\/settings|server-options|renewable-tls|exposure/,
  Monitor: /^src\/(metrics|node|protocol\/requests|client\/link|base\/log-level)/,
  'Back up and restore': /^src\/.*(backup|restore)|^adapters\/s3/,
  'Compare the states of nodes': /api\/(verify|hash-trees)|tree-types|state-entries/,
  'Choose or copy a log store': /^adapters\/|log-store\/(file|memory|fill)/,
  'Write a log store': /^src\/(log-store|raft)\//,
  'Test with faults': /^jepsen-lite\//,
};
const DEPRECATED = 'Deprecated names';

export const TASK_TITLES: readonly string[] = [...Object.keys(TASKS), DEPRECATED];

export function taskOf({ name, path, comment }: Declared): string {
  if (/^@deprecated/m.test(comment)) return DEPRECATED;
  const title = Object.entries(TASKS).find(([, paths]) => paths.test(path))?.[0];
  if (title === undefined) throw new Error(`${name} of ${path} has no task in api-tasks.ts`);
  return title;
}
