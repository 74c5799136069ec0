/** Runs a user's state machine or log store on real processes, from a test. */
import { fileURLToPath } from 'node:url';
import { HoldfastError } from '../../src/base/index.ts';
import { checkRealOptions } from './options.ts';
import type { RunChoice, RunsResult } from './run-seeds.ts';

/**
 * Runs a cluster of real processes on this machine under faults, as `jepsen-lite real` does: kills,
 * pauses, partitions, bad disks, membership changes. It makes one run for each of `seeds`, and
 * stops at the first violation. `time` is real time here, and starting and checking the cluster
 * take longer still. The defaults are seed 1, 20 s, 3 `nodes` and 5 `clients`.
 *
 * A seed does not decide the timing, so a failing run is neither shrunk nor repeated exactly. All
 * processes and their files are gone at the end.
 *
 * @throws HoldfastError `invalid-argument` for invalid options, or a module that does not load
 *
 * @example
 * import assert from 'node:assert/strict';
 * import { test } from 'node:test';
 * import { runReal } from 'holdfast/jepsen-lite';
 *
 * test('the ledger survives kills', async () => {
 *   const machine = new URL('ledger-test.js', import.meta.url);
 *   const { passed, summary } = await runReal({ machine, time: '20s' });
 *   assert.ok(passed, summary);
 * });
 */
export async function runReal(
  options: {
    /**
     * The module whose default export is your test, as `simulate` takes it. Each node's process
     * imports it. Without one, the clients read and write keys of the registry.
     */
    readonly machine?: URL;
    /**
     * `sqlite`, `level` or `file`, or the module that exports `createStore(directory)`. The suffix
     * `#name` chooses another export. By default `sqlite`, or `file` without its driver.
     */
    readonly store?: string | URL;
  } & Pick<RunChoice, 'seeds' | 'time' | 'nodes' | 'clients' | 'report'>,
): Promise<RunsResult> {
  checkRealOptions(options);
  const { machine, store } = options;
  checkNotCaller('machine', machine);
  checkNotCaller('store', store);
  // Loaded on demand, since most programs only simulate.
  const { runRealSeeds } = await import('./real-seeds.ts');
  return await runRealSeeds({
    ...options,
    machine: machine && fileURLToPath(machine),
    store: store instanceof URL ? fileURLToPath(store) + store.hash : store,
  });
}

/** Rejects the module that has made the call: each node that imports it would start a cluster. */
function checkNotCaller(option: string, module: string | URL | undefined): void {
  if (!(module instanceof URL)) return;
  const { stack = '' } = new Error('caller');
  if (![module.pathname, fileURLToPath(module)].some((path) => stack.includes(`${path}:`))) return;
  throw new HoldfastError(
    'invalid-argument',
    `runReal: ${option} is the module that calls runReal, and each node imports it: ` +
      'move its exports into a module of their own',
  );
}
