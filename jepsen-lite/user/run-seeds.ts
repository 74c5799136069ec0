/** Runs simulated clusters with a user's state machine or log store, one seed after another. */
import { HoldfastError } from '../../src/base/index.ts';
import { parseDuration } from '../../src/client/index.ts';
import type { SimulatedGroup } from '../faults/simulated-groups.ts';
import { hadEffect } from '../report/fault-text.ts';
import type { OwnWorkload, RunOverrides } from '../simulation/configuration.ts';
import { formatReplay, type ReplayFile, type ReplayFound } from '../simulation/replay-file.ts';
import { outcomeOf } from '../simulation/outcome.ts';
import type { Explanation, RunRecord, Violation } from '../simulation/run-record.ts';
import { eventLines, explanationLines, outcomeLine } from '../simulation/run-text.ts';
import type { SimulationOptions, SimulationResult } from '../simulation/run.ts';
import { parseSeeds } from '../simulation/seeds.ts';
import { shrink, type ShrinkRun } from '../simulation/shrink.ts';
import { countsOf, Tally } from '../simulation/tally.ts';
import type { Lack } from '../simulation/vacuity.ts';
import { prepareFolders, readReplay, reportIfWanted, saveReplay } from './failure-files.ts';
import { badClockLines, LostLocks } from './lock-summary.ts';
import { OWN_WORKLOAD } from './machine-workload.ts';

/** Which runs to make, and what to do about one that fails. */
export interface RunChoice {
  /** Seeds to run, each for a separate run: `7` or `1..20`. */
  readonly seeds?: string | number;
  /** How long faults occur, in simulated time: `10s`, or milliseconds; 10 s by default. */
  readonly time?: string | number;
  /** The number of initial members, up to 9; by default the seed decides. */
  readonly nodes?: number;
  /** The number of clients, up to 100; by default the seed decides. */
  readonly clients?: number;
  /**
   * The faults to choose from, such as `['pause-holder', 'kill']`. By default your own workload
   * gets all of them.
   */
  readonly faults?: readonly SimulatedGroup[];
  /**
   * How long a failing run is shrunk, in real time: `20s`, or milliseconds. 20 s by default; 0
   * skips it. A run given as `replay` is shrunk only if this is set.
   */
  readonly shrink?: string | number;
  /** An earlier failing run to repeat instead of running seeds: its file, or its text. */
  readonly replay?: string;
  /** The directory that a failing run is saved in; by default a temporary one. */
  readonly save?: string;
  /** An HTML file to write, with the failing run after shrinking, or else the last run. */
  readonly report?: string;
}

/** A run with a violation, after shrinking. */
export interface RunFailure {
  /** The seed of the original run; that of the shrunk run is in its record. */
  readonly seed: number;
  readonly violation: Violation;
  readonly record: RunRecord;
  /**
   * Everything that determines the run, as text. Pass it as `replay` to repeat the run. From
   * `runReal`, it is the command line of a similar run.
   */
  readonly replay: string;
  /** The file with that text, which `replay` accepts too. From `runReal`, it has the history. */
  readonly path: string;
}

export interface RunsResult {
  /** True if no run had a violation, every run reached a verdict, and some write succeeded. */
  readonly passed: boolean;
  /**
   * What every run lacked: a successful write, a fault that took effect, or something to check.
   * Absent if the runs tested something.
   */
  readonly testedNothing?: readonly Lack[];
  readonly runs: number;
  /**
   * How many locks passed to another client before their holders could know, in runs of your own
   * workload without a violation. With 0, nothing is known about a holder that loses its lock.
   * Absent if no lock was held.
   */
  readonly lostLocks?: number;
  /**
   * What `simulate` found suspicious or left untested, without failing: a `TypeError` of `apply`, a
   * function that depends on the runtime, a timer that never fired, a call that never succeeded,
   * a forgotten `unlock`, or callers that shared a hold. Absent if there is nothing.
   */
  readonly warnings?: readonly string[];
  /** A human-readable summary of the runs and their results. */
  readonly summary: string;
  readonly failure?: RunFailure;
}

/** Runs one simulation with the user's state machine or log store. */
export type RunOne = (options: SimulationOptions) => Promise<SimulationResult>;

const DEFAULT_SEEDS = '1..20';
const DEFAULT_TIME = '10s';
const DEFAULT_SHRINK = '20s';

/** The public function that was called, for texts that users read. */
export interface RunCaller {
  readonly name: 'simulate' | 'testLogStoreUnderFaults';
  readonly workload: string | undefined;
  readonly own?: OwnWorkload;
  /** Finds out why a run failed. It is called once, with the shrunk run. */
  readonly explain?: (record: RunRecord) => Promise<readonly Explanation[]>;
}

/**
 * Runs the chosen seeds or the saved run. Stops at the first violation, and shrinks and saves that
 * run.
 */
export async function runSeeds(
  run: RunOne,
  choice: RunChoice,
  caller: RunCaller,
): Promise<RunsResult> {
  prepareFolders(choice);
  const tally = new Tally();
  const lostLocks = new LostLocks();
  const counted = (): Pick<RunsResult, 'lostLocks'> =>
    lostLocks.count === undefined ? {} : { lostLocks: lostLocks.count };
  let unknown: RunRecord | undefined;
  let last: RunRecord | undefined;
  const notes: string[] = [];
  for (const options of optionsOf(choice, caller)) {
    const result = await run(options);
    const replay = callText(caller, seedText(options.seed));
    last = { ...result.record, replay };
    tally.add(countsOf(last));
    if (caller.own !== undefined) lostLocks.add(last);
    notes.push(...sameLines(options, last));
    if (outcomeOf(last) === 'unknown') unknown ??= last;
    if (last.violation !== undefined) {
      return { ...(await failed(run, choice, caller, { result, tally, notes })), ...counted() };
    }
  }
  if (last !== undefined) await reportIfWanted(last, choice);
  const found = unknown === undefined ? [] : [outcomeLine(unknown)];
  const lines = [...found, ...tally.lines(), ...lostLocks.lines(), ...notes];
  const { outcome, runs, lacks } = tally;
  return {
    passed: outcome === 'passed',
    runs,
    summary: lines.join('\n'),
    ...(lacks.length > 0 && { testedNothing: lacks }),
    ...counted(),
  };
}

interface ChosenRun extends SimulationOptions {
  /** The result that a saved run had. */
  readonly found?: ReplayFound | undefined;
}

function* optionsOf(choice: RunChoice, caller: RunCaller): Iterable<ChosenRun> {
  if (choice.replay !== undefined) {
    yield replayFor(caller, choice.replay);
    return;
  }
  const { from, to } = parseSeeds(String(choice.seeds ?? DEFAULT_SEEDS));
  const overrides: RunOverrides = {
    workload: caller.workload,
    own: caller.own,
    faults: choice.faults,
    faultsMs: parseDuration(choice.time ?? DEFAULT_TIME),
    nodes: choice.nodes,
    clients: choice.clients,
  };
  for (let seed = from; seed <= to; seed++) yield { seed, overrides };
}

/** @throws HoldfastError `invalid-argument`, also for a run that another function saved */
function replayFor({ name }: RunCaller, replay: string): ReplayFile {
  const saved = readReplay(replay);
  const { workload } = saved.configuration;
  const isMachines = workload === OWN_WORKLOAD;
  if (isMachines === (name === 'simulate')) return saved;
  const what = isMachines
    ? 'this run has your own workload: pass it to simulate({ ..., replay: FILE })'
    : `this run has the registry (${workload}): use npx jepsen-lite replay FILE, ` +
      'or for your own log store testLogStoreUnderFaults({ ..., replay: FILE })';
  throw new HoldfastError('invalid-argument', `replay: ${what}`);
}

/** Returns a warning line if the repeated run differs from the saved one. */
function sameLines({ found }: ChosenRun, { traceHash }: RunRecord): readonly string[] {
  if (found === undefined || found.traceHash === traceHash) return [];
  return ['this is not the saved run: the code or the file has changed since'];
}

interface FailedRun {
  readonly result: SimulationResult;
  readonly tally: Tally;
  readonly notes: readonly string[];
}

async function failed(
  run: RunOne,
  choice: RunChoice,
  caller: RunCaller,
  { result, tally, notes }: FailedRun,
): Promise<RunsResult> {
  const { record: small, schedule } = await madeSmall(run, choice, result);
  const explanations = (await caller.explain?.(small)) ?? [];
  const found = small.violation ?? result.record.violation!;
  const violation = explanations.length === 0 ? found : { ...found, explanations };
  const { check, message } = violation;
  const { traceHash } = small;
  const replay = formatReplay(schedule, { check, message, traceHash, explanations });
  const { seed } = result.record;
  const path = saveReplay(replay, seed, choice);
  const record = { ...small, violation, replay: callText(caller, `replay: '${path}'`) };
  await reportIfWanted(record, choice);
  const summary = [
    outcomeLine(result.record),
    ...explanation(record, violation),
    ...explanationLines(violation),
    ...(caller.own === undefined ? [] : badClockLines(record, schedule)),
    ...tally.sizeLines(),
    ...notes,
    `to repeat the shrunk run: ${record.replay}`,
    ...(choice.replay === undefined
      ? [`to repeat the whole run: ${callText(caller, seedText(seed))}`]
      : []),
    ...(choice.report === undefined ? [] : [`the report: ${choice.report}`]),
  ];
  const failure = { seed, violation, record, replay, path };
  return { passed: false, runs: tally.runs, summary: summary.join('\n'), failure };
}

/** The call that repeats the run; all other options stay the same. */
function callText({ name }: RunCaller, option: string): string {
  return `${name}({ ..., ${option} })`;
}

function seedText(seed: number): string {
  return `seeds: '${seed}'`;
}

function explanation(record: RunRecord, { message }: Violation): readonly string[] {
  const events = eventLines(record);
  if (events.length === 0) {
    const { history, nodes } = record;
    const faults = record.faults.filter(hadEffect).length;
    const size = `${faults} faults, ${history.length} operations, ${nodes.length} nodes`;
    return [`the shrunk run is too long to print: ${size}`];
  }
  const inShort = message.split('\n', 1)[0]!;
  return ['the shrunk run, without everything that is not needed:', ...events, inShort];
}

async function madeSmall(
  run: RunOne,
  { replay, shrink: time = replay === undefined ? DEFAULT_SHRINK : 0 }: RunChoice,
  result: SimulationResult,
): Promise<ShrinkRun> {
  if (Number(time) === 0) return result;
  const endAt = performance.now() + parseDuration(time);
  return await shrink(result, { run, mayContinue: () => performance.now() < endAt });
}
