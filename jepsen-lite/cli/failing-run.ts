/** Shrinks, saves and prints a simulated run with a violation. */
import { join } from 'node:path';
import { printText } from '../../src/cli/output.ts';
import { startProgress } from '../../src/cli/streams/progress.ts';
import { formatReplay } from '../simulation/replay-file.ts';
import type { RunRecord } from '../simulation/run-record.ts';
import { runSimulation, type SimulationResult } from '../simulation/run.ts';
import { shrink, type ShrinkRun } from '../simulation/shrink.ts';
import { writeText } from './output-files.ts';
import { replayFileCommand } from './simulation-flags.ts';
import { eventLines } from '../simulation/run-text.ts';

export interface FailingRunOptions {
  /** The directory to save the file in. */
  readonly directory: string;
  /** Time for shrinking the run, in ms; 0 skips it. */
  readonly shrinkMs: number;
  /** Ends the shrinking; the smallest run so far is saved. */
  readonly signal?: AbortSignal;
}

export interface SavedRun {
  readonly path: string;
  readonly record: RunRecord;
}

/** Shrinks the run within the given time, and saves the result. */
export async function saveFailingRun(
  result: SimulationResult,
  { directory, shrinkMs, signal }: FailingRunOptions,
): Promise<SavedRun> {
  const small = shrinkMs > 0 ? await shrinkWithProgress(result, shrinkMs, signal) : result;
  const { record, schedule } = small;
  const path = join(directory, `jepsen-lite-${result.record.seed}.json`);
  await writeText(path, replayText({ record, schedule }));
  return { path, record: { ...record, replay: replayFileCommand(path) } };
}

function replayText({ record, schedule }: ShrinkRun): string {
  const { violation, traceHash } = record;
  if (violation === undefined) return formatReplay(schedule);
  const { check, message } = violation;
  return formatReplay(schedule, { check, message, traceHash });
}

async function shrinkWithProgress(
  result: ShrinkRun,
  shrinkMs: number,
  signal: AbortSignal | undefined,
): Promise<ShrinkRun> {
  const progress = startProgress();
  const endAt = performance.now() + shrinkMs;
  const shrunk = await shrink(result, {
    run: runSimulation,
    mayContinue: () => performance.now() < endAt && signal?.aborted !== true,
    onProgress: (reached, runs) =>
      progress.update(() => `shrinking the run: ${sizeText(reached)} after ${runs} runs`),
  });
  const end = shrunk.isSmallest ? 'nothing more can be removed' : 'more could perhaps be removed';
  progress.end(`shrunk in ${shrunk.runs} runs: ${sizeText(shrunk)}; ${end}`);
  return shrunk;
}

function sizeText({ schedule }: ShrinkRun): string {
  const { faults, operations, configuration } = schedule;
  const { nodes } = configuration;
  return `${faults.length} faults, ${operations.length} operations, ${nodes} nodes`;
}

/** Prints the shrunk run step by step, and how to repeat it. */
export function printSavedRun({ record }: SavedRun): void {
  const lines = eventLines(record);
  if (lines.length > 0) printText('The shrunk run:');
  for (const line of lines) printText(line);
  const { violation } = record;
  // Only the first line: the rest says where an error was thrown, which was printed already.
  if (violation !== undefined) printText(`In short: ${violation.message.split('\n', 1)[0]}`);
  printText(`Saved: ${record.replay}`);
}
