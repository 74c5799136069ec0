/** The order of the API's index: the names to learn first, and the task of every other name. */
import type { Declared } from './declarations.ts';

/** How a program writes the name, the declaration that describes it, and its purpose. */
export const FIRST_NAMES: readonly (readonly [call: string, declared: string, use: string])[] = [
  ['Holdfast.service(name)', 'HoldfastService', 'Defines a node that variables configure.'],
  ['node.start()', 'HoldfastService', 'Starts that node in this process.'],
  ['node.stop()', 'HoldfastService', 'Stops it.'],
  ['Holdfast.start(options)', 'Holdfast', 'Starts a node that options configure.'],
  ['connect(options)', 'connect', 'Connects to a cluster as a client.'],
  ['registry.put(key, value)', 'Registry', 'Writes a key.'],
  ['registry.get(key)', 'Registry', 'Reads the record of a key.'],
  ['record.text()', 'RegistryRecord', 'Returns its value as text.'],
  ['registry.lock(name)', 'Registry', 'Acquires a lock, for one caller at a time.'],
  ['registry.unlock(name)', 'Registry', 'Releases that lock.'],
  ['registry.persist(key)', 'Registry', 'Removes the TTL of a key.'],
  ['registry.withLock(name, body)', 'Registry', 'Runs a function, and excludes all other callers.'],
  ['new FileLogStore({ path })', 'FileLogStore', "Keeps a node's data in plain files."],
  ['new SqliteLogStore({ path })', 'SqliteLogStore', 'Keeps them in SQLite.'],
  ['new LevelLogStore({ path })', 'LevelLogStore', 'Keeps them in LevelDB.'],
  ['new MemoryLogStore()', 'MemoryLogStore', 'Keeps them in memory.'],
  ['simulate(options)', 'simulate', 'Runs your state machine under faults.'],
  ['node.jobs.cron(name, rule, handler)', 'Jobs', 'Runs a function on a schedule.'],
  ['node.jobs.queue(name)', 'Jobs', 'Returns a queue of jobs.'],
  ['testService()', 'testService', 'Returns a node on virtual time, for unit tests.'],
  ['HoldfastError', 'HoldfastError', 'Has the `code` and the `outcome` of a failed call.'],
];

/**
 * The tasks in the order of the index. Each has words from the paths of the source files that
 * declare its names. A file belongs to the first task that matches.
 */
const TASKS: Readonly<Record<string, RegExp>> = {
  'Run and test a service': /embed\/(service|testing)/,
  'Start and stop a node': new RegExp(
    'embed/(holdfast|embedded|registry|handle|setup/(options|discovery|http|storage)|shutdown)' +
      '|replica-status|time/env',
  ),
  'Connect to a cluster': /^src\/client\/(api\/)?connect|join-token|client-hello/,
  'Read and write keys':
    /api\/(registry|keys|common|typed-registry)|client\/values|standard-schema|consistency/,
  'Lock, and elect a leader': /api\/(locks|session-locks|elections)|leadership|schema\/types/,
  'Keep sessions': /api\/session|client-info/,
  'Run jobs': /^src\/.*(\bjobs?\b|schedules)/,
  'Run transactions': /^src\/.*transactions/,
  'Watch changes, and read history': /api\/(watches|history)/,
  'Share maps and tables': /api\/(maps|tables|notices)|table-types/,
  'Share logins and rate limits': /^adapters\/express/,
  'Handle errors': /base\/error/,
  'Write a state machine': /^src\/.*(machine|timer-record|leader-side)/,
  'Manage users and permissions': /api\/access|rights-types/,
  'Set limits and certificates':
    /limits|runtime\/settings|server-options|renewable-tls|setup\/ports/,
  Monitor: /^src\/(metrics|node|protocol\/requests|client\/link|base\/log-level)/,
  'Back up and restore': /^src\/.*(backup|restore)|^adapters\/s3/,
  'Compare the states of nodes': /api\/(verify|hash-trees)|tree-types|state-entries/,
  'Choose or copy a log store': /^adapters\/|log-store\/(file|memory|fill)/,
  'Write a log store': /^src\/(log-store|raft)\//,
  'Test with faults': /^jepsen-lite\//,
};

export const TASK_TITLES: readonly string[] = Object.keys(TASKS);

export function taskOf({ name, path }: Declared): string {
  const title = Object.entries(TASKS).find(([, paths]) => paths.test(path))?.[0];
  if (title === undefined) throw new Error(`${name} of ${path} has no task in api-tasks.ts`);
  return title;
}
