/** Tests a user's log store in simulated clusters. */
import { join, parse } from 'node:path';
import { locateData, type DataLocation } from '../../src/log-store/conformance/data-location.ts';
import { reportNotTested } from '../../src/log-store/conformance/not-tested.ts';
import { drawConfiguration } from '../simulation/configuration.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';
import { workloads } from '../workloads/index.ts';
import { runSimulation } from '../simulation/run.ts';
import { parseSeeds } from '../simulation/seeds.ts';
import { CopiedStores, type CreateStore } from './copied-stores.ts';
import { checkStoreOptions, mustHave } from './options.ts';
import { runSeeds, type RunChoice, type RunOne } from './run-seeds.ts';

export interface LogStoreUnderFaultsOptions extends RunChoice {
  /** `test` of node:test, or any function that takes a name and an asynchronous function. */
  readonly test: (name: string, run: () => Promise<void>) => unknown;
  /**
   * Returns a store that keeps all its data in this directory, which exists and belongs to the
   * store. It must not open the store. After a crash it is called with a copy of the directory, as
   * the killed process left it. A store on a server derives the name of its table from the
   * directory, and is called with the same one again.
   */
  readonly create: CreateStore;
  /** How long faults occur, in simulated time; 5 s by default. */
  readonly time?: string | number;
  /**
   * The workload of the clients, a name that `simulate --workload` takes; by default the seed
   * decides.
   */
  readonly workload?: string;
}

const STORE_METHODS = ['open', 'write', 'saveSnapshot', 'close'];
const DEFAULT_SEEDS = '1..10';
const DEFAULT_TIME = '5s';
/** The smallest factor for the clients' pauses, since their writes take real time. */
const LEAST_PACE = 5;
const NO_KILLS =
  'a kill that gives the store no time to close, because it keeps its data outside the ' +
  'directory given to it. `testLogStore` of holdfast/conformance tests that';

/**
 * Registers a test for each seed. Each runs real nodes on your stores and on virtual time, under
 * partitions, crashes, pauses, slow and failing disks and membership changes. It checks every step.
 * Virtual time stands still while a promise of a store settles, so a slow store gives the same run.
 * A killed process leaves its directory as it is at that moment, even in the middle of a write or a
 * snapshot. The effects of a power loss on files are tested by `testLogStore` of
 * `holdfast/conformance`.
 *
 * If a run fails, the error of its test shows the shrunk run, and how to repeat it. With several
 * seeds, the report for `run.html` of seed 7 is `run-7.html`.
 *
 * @throws HoldfastError `invalid-argument` for invalid options; the message names every broken rule
 *
 * @example
 * import { test } from 'node:test';
 * import { testLogStoreUnderFaults } from 'holdfast/jepsen-lite';
 * import { MyLogStore } from './my-log-store.js';
 *
 * testLogStoreUnderFaults({ test, create: (directory) => new MyLogStore(directory) });
 */
export function testLogStoreUnderFaults(options: LogStoreUnderFaultsOptions): void {
  checkStoreOptions(options);
  const { test, create: createGiven, workload } = options;
  const create: CreateStore = (directory) => {
    const store = createGiven(directory);
    mustHave('create', store, STORE_METHODS);
    return store;
  };
  let located: Promise<DataLocation> | undefined;
  const register = (name: string, choice: RunChoice): void => {
    // A rest parameter keeps the arity at 0: Jest and Mocha treat a first parameter as a callback.
    test(`a cluster on this store under faults, ${name}`, async (...[context]: unknown[]) => {
      const location = await (located ??= locateData(create));
      const run: RunOne = (simulation) => runOnStores(create, location, simulation);
      const caller = { name: 'testLogStoreUnderFaults', workload } as const;
      const { passed, summary } = await runSeeds(run, { time: DEFAULT_TIME, ...choice }, caller);
      if (!passed) throw new Error(summary);
      if (location === 'elsewhere') reportNotTested(context, NO_KILLS);
    });
  };
  if (options.replay !== undefined) {
    register('a run that was saved', options);
    return;
  }
  const { from, to } = parseSeeds(String(options.seeds ?? DEFAULT_SEEDS));
  for (let seed = from; seed <= to; seed++) {
    const report = from === to ? options.report : fileOfSeed(options.report, seed);
    const ownReport = report === undefined ? {} : { report };
    register(`seed ${seed}`, { ...options, ...ownReport, seeds: seed });
  }
}

/** Inserts the seed into a file name: `run.html` becomes `run-7.html`. */
function fileOfSeed(path: string | undefined, seed: number): string | undefined {
  if (path === undefined) return undefined;
  const { dir, name, ext } = parse(path);
  return join(dir, `${name}-${seed}${ext}`);
}

/** A run has one workload only, since each write waits for a real disk. */
function workloadOf(seed: number): string {
  const names = Object.keys(workloads).filter((name) => workloads[name]!().mustFail === undefined);
  return new RandomSource(randomFor(seed, 'workload on a store')).pick(names);
}

async function runOnStores(
  create: CreateStore,
  location: DataLocation,
  simulation: Parameters<RunOne>[0],
): ReturnType<RunOne> {
  const stores = new CopiedStores(create, location);
  const { seed, overrides } = simulation;
  const workload = overrides?.workload ?? workloadOf(seed);
  const drawn = simulation.configuration ?? drawConfiguration(seed, { ...overrides, workload });
  const configuration = { ...drawn, pace: Math.max(drawn.pace, LEAST_PACE) };
  try {
    return await runSimulation({ ...simulation, configuration, parts: { stores } });
  } finally {
    await stores[Symbol.asyncDispose]();
  }
}
