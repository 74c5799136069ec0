/** Checks that a service can have a thread, and starts its Worker. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { HoldfastError, MIB } from '../../base/index.ts';
import { processMemory } from '../../system/index.ts';
import type { ServiceOptions } from './api.ts';
import { callSiteOf } from './reloads.ts';
import type { BackendSetup } from './thread-contract.ts';

const WORKER_FILE = 'service-worker.js';
/** V8's default is up to 192 MiB, which a busy node would fill. */
const YOUNG_HEAP_MIB = 12;
const WITHOUT_THREAD = 'leave out `thread` (HOLDFAST_THREAD)';
const REMEDIES: Readonly<Partial<Record<keyof ServiceOptions, string>>> = {
  machines: 'run the node with Holdfast.serveThread, as in docs/developers/how-to/worker-thread.md',
  store: "name the store 'file', 'sqlite' or 'level'",
  discover: "give it as text, such as 'dns:NAME:7400'",
  backups: 'give the address of a directory or a bucket',
};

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
export function workerFile(): string {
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

export function startWorker(file: string, workerData: BackendSetup): Worker {
  // The program's preloaded modules, such as a tracer, must not run again.
  const { NODE_OPTIONS: _preloads, ...env } = process.env;
  const resourceLimits = {
    // The limit of the state follows from this.
    maxOldGenerationSizeMb: processMemory().heapBytes / MIB,
    maxYoungGenerationSizeMb: YOUNG_HEAP_MIB,
  };
  return new Worker(file, { workerData, execArgv: [], env, resourceLimits });
}
