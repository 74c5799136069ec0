/** Checks that a service can have a thread, and wraps its backend: see the option `thread`. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { HoldfastError } from '../../base/index.ts';
import type { NodeLogger } from '../../node/index.ts';
import type { Backend } from '../backends/backend.ts';
import type { ServiceOptions } from '../setup/options.ts';
import { callSiteOf } from '../service/reloads.ts';
import type { Setup } from '../setup/setup.ts';
import type { WorkerData } from './service-worker.ts';
import type * as ThreadCode from './thread-code.ts';

type ThreadSetup = WorkerData['setup'];

const WORKER_FILE = 'holdfast-worker.js';
const WITHOUT_THREAD = 'leave out `thread` (HOLDFAST_THREAD)';
const REMEDIES: Readonly<Partial<Record<keyof ServiceOptions, string>>> = {
  machines: 'run the node with Holdfast.serveThread, as in docs/developers/how-to/worker-thread.md',
  store: "name the store 'file', 'sqlite' or 'level'",
  discover: "give it as text, such as 'dns:NAME:7400'",
  backups: 'give the address of a directory or a bucket',
};

/** `src/preloaded.ts`, the entry point for bundlers and `require`, replaces this loader. */
export const threadCode: { load: () => Promise<typeof ThreadCode> } = {
  load: () => import('./thread-code.ts'),
};

/**
 * Returns the backend with the same setup in a Worker. A client needs none.
 * @throws HoldfastError `invalid-argument` if the setup or a bundle rules a thread out
 */
export function inThread(backend: Backend, given: Setup, log: NodeLogger): Backend {
  const isForService = given.mode === 'local' || given.mode === 'replica';
  if (!isForService || (given.mode === 'local' && given.command?.endpoint)) return backend;
  const setup = copyable(given);
  const file = workerFile();
  return {
    ...backend,
    description: `${backend.description}, on a thread of its own`,
    open: async (events) => (await threadCode.load()).openForService(file, setup, log, events),
  };
}

/** @throws HoldfastError `invalid-argument` for an option that another thread cannot copy */
export function copyable(setup: ThreadSetup): ThreadSetup {
  const { equalsAddress, address } = Object(setup.backups?.storage);
  const backups = equalsAddress === true ? { ...setup.backups!, storage: address } : setup.backups;
  const options = {
    machines: setup.server.machines,
    store: setup.storage.store,
    backups: backups?.storage,
    ...(setup.mode === 'local' ? setup.client.login : { discover: setup.discovery.discover }),
  };
  for (const [name, value] of Object.entries(options)) {
    if (isPlain(value)) continue;
    const rule = `the option \`${name}\` has a function or an instance, which a Worker cannot use`;
    const remedy = REMEDIES[name as keyof ServiceOptions] ?? 'give it as plain data';
    throw new HoldfastError('invalid-argument', `thread: ${rule}: ${remedy}, or ${WITHOUT_THREAD}`);
  }
  return { ...setup, backups };
}

/** Whether a copy has the same meaning. It works for values from a test runner's context too. */
function isPlain(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return typeof value !== 'function';
  const kind: unknown = Object(value.constructor).name ?? 'Object';
  if (kind === 'Date') return true;
  return (kind === 'Object' || kind === 'Array') && Object.values(value).every(isPlain);
}

/**
 * Finds the file by this module's place in a stack trace. Bundlers would copy a file that
 * `import.meta.url` names into every program, and some formats have no `import.meta`.
 * @throws HoldfastError `invalid-argument` in a program's bundle
 */
function workerFile(): string {
  const own = callSiteOf(callSiteOf)?.getFileName() ?? '';
  const file = join(dirname(own.startsWith('file:') ? fileURLToPath(own) : own), WORKER_FILE);
  if (own !== '' && existsSync(file)) return file;
  const remedy =
    "keep the whole package `holdfast` outside the program's bundle, or " +
    `${WITHOUT_THREAD}. For Next.js, see "A thread for the node" in ` +
    'docs/developers/how-to/nextjs.md';
  const text = `thread: the Worker's file ${WORKER_FILE} is not beside Holdfast's code: ${remedy}`;
  throw new HoldfastError('invalid-argument', text);
}
