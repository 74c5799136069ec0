/** Runs clusters of real processes for `runReal`, one seed after another. */
import { HoldfastError } from '../../src/base/index.ts';
import { usualStoreKind } from '../../src/cli/store-choice.ts';
import { parseDuration } from '../../src/client/index.ts';
import { ALL_GROUPS, MACHINE_GROUPS } from '../real/fault-groups.ts';
import type { RealOptions } from '../real/options.ts';
import { resultLines } from '../real/result-text.ts';
import { runReal } from '../real/run-real.ts';
import { checkStore, isStoreModule, type StoreChoice } from '../real/store-module.ts';
import type { RunRecord } from '../simulation/run-record.ts';
import { parseSeeds } from '../simulation/seeds.ts';
import { countsOf, Tally } from '../simulation/tally.ts';
import { workloads } from '../workloads/index.ts';
import { prepareFolders, reportIfWanted, saveHistory } from './failure-files.ts';
import { loadOwnTest, realOptionsOf, realWarningsOf } from './own-test.ts';
import type { RunChoice, RunFailure, RunsResult } from './run-seeds.ts';

interface RealChoice extends Pick<RunChoice, 'seeds' | 'time' | 'nodes' | 'clients' | 'report'> {
  /** The path of the test's module. */
  readonly machine: string | undefined;
  readonly store: string | undefined;
}

const DEFAULT_TIME = '20s';
const STORES = ['sqlite', 'level', 'file'] as const;

/** Stops at the first violation. */
export async function runRealSeeds(choice: RealChoice): Promise<RunsResult> {
  prepareFolders(choice);
  const { common, warnings } = await prepare(choice);
  const { from, to } = parseSeeds(String(choice.seeds ?? 1));
  const tally = new Tally();
  const lines: string[] = [];
  let failure: RunFailure | undefined;
  for (let seed = from; seed <= to && failure === undefined; seed++) {
    const options = { ...common, seed };
    const record = await runReal(options);
    tally.add(countsOf(record));
    lines.push(...resultLines(record, options));
    failure = failureOf(record);
    if (failure !== undefined || seed === to) await reportIfWanted(record, choice);
  }
  const { outcome, runs, lacks } = tally;
  if (runs > 1) lines.push(tally.outcomesLine());
  if (failure !== undefined) lines.push(`the history: ${failure.path}`);
  if (choice.report !== undefined) lines.push(`the report: ${choice.report}`);
  lines.push(...warnings.map((warning) => `warning: ${warning}`));
  return {
    passed: outcome === 'passed',
    runs,
    summary: lines.join('\n'),
    ...(lacks.length > 0 && { testedNothing: lacks }),
    ...(warnings.length > 0 && { warnings }),
    ...(failure !== undefined && { failure }),
  };
}

interface Prepared {
  /** What all runs have in common. */
  readonly common: Omit<RealOptions, 'seed'>;
  readonly warnings: readonly string[];
}

/** Loads the user's modules, so that their mistakes are reported before any process starts. */
async function prepare({ machine, store, time, nodes, clients }: RealChoice): Promise<Prepared> {
  const general = {
    store: await storeOf(store ?? usualStoreKind(undefined)),
    faultsMs: parseDuration(time ?? DEFAULT_TIME),
    ...(nodes !== undefined && { nodes }),
    ...(clients !== undefined && { clients }),
  };
  if (machine === undefined) {
    return { common: { ...general, workload: workloads['register']! }, warnings: [] };
  }
  const { test, warning } = await loadOwnTest(machine);
  const own = realOptionsOf(machine, test);
  const faults = own.machine === undefined ? ALL_GROUPS : MACHINE_GROUPS;
  const warnings = [...(warning === undefined ? [] : [warning]), ...realWarningsOf(test)];
  return { common: { ...general, ...own, faults }, warnings };
}

async function storeOf(text: string): Promise<StoreChoice> {
  const store = isStoreModule(text) ? text : STORES.find((kind) => kind === text);
  if (store === undefined) {
    const rule = `one of ${STORES.join(', ')}, or a module such as my-store.js`;
    throw new HoldfastError('invalid-argument', `runReal: store is ${rule}, not '${text}'`);
  }
  await checkStore(store);
  return store;
}

function failureOf(record: RunRecord): RunFailure | undefined {
  const { seed, violation, replay } = record;
  return violation && { seed, violation, record, replay, path: saveHistory(record) };
}
