/**
 * The cases that need the preloaded library of `disk/shim-source.ts`. A child process works on a
 * store while the library records its system calls. The trace yields disk images: the directory as
 * a kill or a power cut would have left it. The store must recover from each image.
 */
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { HoldfastError, messageOf } from '../../../base/index.ts';
import { wrapDriver } from '../../driver-access.ts';
import { writeImage } from '../disk/image.ts';
import { diagnoseCrash } from '../driver/crash-diagnosis.ts';
import type { Change } from '../driver/driver-model.ts';
import { DriverFailure } from '../driver/findings.ts';
import { contentOf, difference } from '../model.ts';
import type { DurableStoreOptions } from '../options.ts';
import { assertLog, entries, type Define, type Rig } from '../rig.ts';
import { CrashPoints, crashText, type Crash } from './crash-points.ts';
import type { FullDiskReport } from './recorded-child.ts';
import { changesFile, startChild, traceOf, type Task } from './recording.ts';
import { survivesRestarts } from './restarts.ts';
import { inBatches, sample } from './sampling.ts';
import { scripts } from './scripts.ts';
import { continueAfterCrash, STORE_ID } from './steps.ts';

/**
 * The most disk images that each case tries, besides those of crashes marked `isRequired`. A long
 * run uses the limit `long` instead, and a tenth of it for restarts.
 */
const LIMITS = { kill: 70, power: 70, faults: 20, restarts: 12, long: 2000 };

async function record(rig: Rig, options: DurableStoreOptions, task: Task): Promise<CrashPoints[]> {
  const home = rig.directory();
  const runs = await traceOf(startChild(options, task, home), home);
  return runs.map((events, number) => {
    const changes = JSON.parse(readFileSync(changesFile(home, number), 'utf8')) as Change[];
    return new CrashPoints(events, number, task.type === 'playFaults', changes);
  });
}

/** Returns the error for a crash that the store did not survive, with its driver's part in it. */
async function failureOf(rig: Rig, crash: Crash, stage: string, error: unknown): Promise<Error> {
  const directory = rig.shared();
  writeImage(crash.image, directory);
  const driver = wrapDriver(rig.create(directory), (medium) => medium);
  const diagnosis = driver && (await diagnoseCrash(driver, crash.driver));
  // The store takes whatever its driver has done wrong for damage.
  const isDamage = error instanceof HoldfastError && error.code === 'corrupt-data';
  const effect = diagnosis !== undefined && isDamage ? 'data are missing' : messageOf(error);
  const text = `${crashText(crash)}: ${stage}${effect}`;
  if (diagnosis === undefined) return new Error(text, { cause: error });
  return new DriverFailure(`${diagnosis}\n${text}`, { cause: error });
}

/** Checks that the store recovers from a disk image. All of `crashes` leave that same image. */
async function recovers(rig: Rig, crashes: readonly Crash[]): Promise<void> {
  const directory = rig.shared();
  let crash = crashes.find(({ isAfterCall }) => isAfterCall) ?? crashes[0]!;
  writeImage(crash.image, directory);
  let stage = 'the store does not open: ';
  try {
    const { store, recovered } = await rig.recover(directory);
    stage = '';
    const content = await contentOf(store);
    for (crash of crashes) {
      const differences = crash.allowed.map((model) => difference(content, model));
      const part = crash.isAfterCall ? '' : 'neither all of the call is stored nor nothing: ';
      if (!differences.includes(undefined)) throw new Error(`${part}${differences[0]}`);
      if (crash.hasId && recovered.storeId !== STORE_ID) throw new Error('the store lost its id');
    }
    if (!crashes.some(({ isAfterCall }) => isAfterCall)) {
      stage = 'the store recovers, but fails after further writes: ';
      // What the crash has left behind, such as a torn end, must not harm later calls.
      const expected = await continueAfterCrash(store, content, ['emptyEntry', 'vote', 'snapshot']);
      await store.close();
      await store.open({ newStoreId: 'again' });
      const found = difference(await contentOf(store), expected);
      if (found !== undefined) throw new Error(found);
    }
    await store.close();
  } catch (error) {
    throw await failureOf(rig, crash, stage, error);
  }
  rmSync(directory, { recursive: true, force: true });
}

/**
 * Checks recovery from each group of crashes, and throws the first failure in their order. If all
 * pass, throws any violation that the recorded child has reported.
 */
async function check(rig: Rig, runs: readonly CrashPoints[], groups: Crash[][]): Promise<void> {
  await inBatches(groups, (crashes) => recovers(rig, crashes));
  for (const { violation } of runs) if (violation !== undefined) throw new Error(violation);
}

/** Reports the files that the preloaded library could not observe. */
function reportInvisible(rig: Rig, runs: readonly CrashPoints[], what: string): void {
  const names = [...new Set(runs.flatMap(({ invisibleNames }) => [...invisibleNames]))];
  if (names.length === 0) return;
  const files = names.slice(0, 3).map((name) => `'${name}'`);
  rig.gaps.push(
    `${what} ${files.join(', ')}${names.length > 3 ? ' and others' : ''}. The writes bypass the ` +
      'C library of this process, as with memory maps, io_uring or another process.',
  );
}

async function survivesFaults(
  rig: Rig,
  options: DurableStoreOptions,
  long: boolean,
): Promise<void> {
  const runs = await record(rig, options, { type: 'playFaults', long });
  const afterFaults = runs.map(({ crashes }) => ({
    crashes: crashes.filter(({ fault }) => fault !== undefined),
    isRequired: ({ call, fault }: Crash) => fault?.endsWith(call!.text) === true,
  }));
  await check(rig, runs, sample(afterFaults, long ? LIMITS.long : LIMITS.faults));
  reportInvisible(rig, runs, 'short or failed writes to');
}

async function survivesAFullDisk(rig: Rig, options: DurableStoreOptions): Promise<void> {
  const home = rig.directory();
  const child = startChild(options, { type: 'fillDisk' }, home);
  const report = JSON.parse(await child.line()) as FullDiskReport;
  const runs = (await traceOf(child, home)).map((events) => new CrashPoints(events, 0, true));
  if (report.failed.every((code) => code === 'none') && runs[0]!.invisibleNames.size > 0) {
    return reportInvisible(rig, runs, 'a full disk under');
  }
  const [code] = report.failed;
  const method = rig.hasDriver(rig.create(rig.directory())) ? 'commit' : 'write';
  const outcome = code === 'none' ? 'succeeded' : `failed with ${code} (${report.message})`;
  const rule =
    "it must throw new HoldfastError('disk-full', text), so that the node waits for space";
  assert.ok(code === 'disk-full', `\`${method}\` ${outcome} on a full disk: ${rule}`);
  assert.deepEqual(report.failed, ['disk-full', 'disk-full']);
  assert.ok(
    report.poisoned.every((one) => one.startsWith('disk-')),
    report.poisoned.join(),
  );
  const whole = 'a failed write of entries 4 and 5 must store both or neither';
  assert.ok([3, 5].includes(report.lastIndex), `${whole}, but the log ends at ${report.lastIndex}`);
  await assertLog(await rig.open(join(home, '0')), entries(1, report.lastIndex + 1));
}

/**
 * A power cut right after a call shows a missing sync. A kill at a sync within a write of two parts
 * shows that they are committed separately.
 */
function isDecisive({ type, moment, call, isAfterCall, isPartial }: Crash): boolean {
  if (type === 'power') return isAfterCall && !isPartial;
  return call?.step === 'voteAndEntries' && /^before \w*sync/.test(moment);
}

export function defineRecorded(define: Define, options: DurableStoreOptions, long: boolean): void {
  // The recorded run that three cases share. The last case releases it, since a large heap slows
  // each `spawn`.
  let recording: CrashPoints[] | undefined;
  const recorded = async (rig: Rig): Promise<CrashPoints[]> =>
    (recording ??= await record(rig, options, { type: 'playScripts', long }));
  const survives = async (rig: Rig, type: Crash['type']): Promise<void> => {
    const runs = await recorded(rig);
    const all = scripts(long);
    const chosen = runs.map(({ crashes }, number) => ({
      crashes: crashes.filter((crash) => crash.type === type),
      isRequired: (crash: Crash) => all[number]!.isRepetitive !== true && isDecisive(crash),
    }));
    await check(rig, runs, sample(chosen, LIMITS[long ? 'long' : type]));
    if (type === 'kill') reportInvisible(rig, runs, 'a kill in the middle of a write to');
    else reportInvisible(rig, runs, 'whether the store syncs its directories and');
  };
  define('[LOG-1] a kill at any system call leaves all of a write or nothing', (rig) =>
    survives(rig, 'kill'),
  );
  define('[LOG-2] what was acknowledged had been synced: a power cut loses none of it', (rig) =>
    survives(rig, 'power'),
  );
  define(
    '[LOG-35] what is recovered after a kill is durable, and so are later writes',
    async (rig) => {
      const limit = long ? LIMITS.long / 10 : LIMITS.restarts;
      const runs = await recorded(rig);
      recording = undefined;
      await survivesRestarts(rig, options, runs, limit);
    },
  );
  define(
    '[LOG-2] [LOG-5] a short write or a failed system call loses nothing acknowledged',
    (rig) => survivesFaults(rig, options, long),
  );
  define('[LOG-5] a full disk fails the write and poisons the store until reopened', (rig) =>
    survivesAFullDisk(rig, options),
  );
}
