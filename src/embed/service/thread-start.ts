/** Checks that a service can have a thread, and wraps its backend: see the option `thread`. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { HoldfastError } from '../../base/index.ts';
import type { ConnectSettings } from '../../client/values/settings.ts';
import type { ServiceOptions } from './api.ts';
import type { Backend } from './backend.ts';
import { callSiteOf } from './reloads.ts';
import type * as ThreadCode from './thread-backend.ts';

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
  load: () => import('./thread-backend.ts'),
};

/** @throws HoldfastError `invalid-argument` if the options or a bundle rule a thread out */
export function inThread(
  backend: Backend,
  client: ConnectSettings,
  given: ServiceOptions,
): Backend {
  const options = optionsForThread(given);
  const plan = { backend, client, log: given.log, options, file: workerFile() };
  return {
    ...backend,
    description: `${backend.description}, on a thread of its own`,
    open: async (events) => await (await threadCode.load()).openInThread(plan, events),
  };
}

/**
 * Returns the options that the Worker gets.
 * @throws HoldfastError `invalid-argument` for one that cannot be copied to another thread
 */
export function optionsForThread(options: ServiceOptions): ServiceOptions {
  const { log: _log, registry: _registry, shutdown: _shutdown, ...copied } = options;
  const { equalsAddress, address } = Object(copied.backups);
  if (equalsAddress === true) copied.backups = address;
  for (const [name, value] of Object.entries(copied)) {
    if (isPlain(value)) continue;
    const rule = `the option \`${name}\` has a function or an instance, which a Worker cannot use`;
    const remedy = REMEDIES[name as keyof ServiceOptions] ?? 'give it as plain data';
    throw new HoldfastError('invalid-argument', `thread: ${rule}: ${remedy}, or ${WITHOUT_THREAD}`);
  }
  return copied;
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
