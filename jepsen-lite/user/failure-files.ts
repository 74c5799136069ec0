/** The files of a user's run: a failing run that can be repeated, and a report. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { HoldfastError, messageOf } from '../../src/base/index.ts';
import { makeMissingDirectories } from '../../src/log-store/directory.ts';
import { formatLine } from '../history/format.ts';
import { writeReport } from '../report/report.ts';
import { parseReplay, ReplayFileError, type ReplayFile } from '../simulation/replay-file.ts';
import type { RunRecord } from '../simulation/run-record.ts';

export interface FailureFiles {
  /** The directory for failing runs. */
  readonly save?: string;
  readonly report?: string;
}

/**
 * Creates the output directories, so that a bad path fails before the first run.
 * @throws HoldfastError `invalid-argument` when a directory is missing and cannot be created
 */
export function prepareFolders({ save, report }: FailureFiles): void {
  if (save !== undefined) prepareFolder('save', save);
  if (report !== undefined) prepareFolder('report', dirname(report));
}

function prepareFolder(option: string, path: string): void {
  try {
    makeMissingDirectories(path);
  } catch (error) {
    throw invalid(`${option}: cannot make the folder '${path}'`, error);
  }
}

/** Saves a failing run's replay file, and returns its path. */
export function saveReplay(replay: string, seed: number, { save }: FailureFiles): string {
  const folder = save ?? mkdtempSync(join(tmpdir(), 'jepsen-lite-'));
  const path = join(folder, `jepsen-lite-${seed}.json`);
  writeFileSync(path, replay);
  return path;
}

/** Saves the history of a failing run in a temporary directory, and returns its path. */
export function saveHistory({ seed, history }: RunRecord): string {
  const path = join(mkdtempSync(join(tmpdir(), 'jepsen-lite-')), `jepsen-lite-${seed}.jsonl`);
  writeFileSync(path, history.map((operation) => `${formatLine(operation)}\n`).join(''));
  return path;
}

/**
 * Reads a saved run.
 * @param replay its text, or the name of its file
 * @throws HoldfastError `invalid-argument` when it cannot be read, or breaks a rule
 */
export function readReplay(replay: string): ReplayFile {
  const isText = replay.trimStart().startsWith('{');
  try {
    return parseReplay(isText ? replay : readFileSync(replay, 'utf8'));
  } catch (error) {
    const isRejected = error instanceof ReplayFileError;
    throw invalid(isText ? 'replay' : `replay: ${isRejected ? replay : 'cannot read it'}`, error);
  }
}

export async function reportIfWanted(record: RunRecord, { report }: FailureFiles): Promise<void> {
  if (report !== undefined) await writeReport(record, report);
}

function invalid(what: string, error: unknown): HoldfastError {
  const why = messageOf(error);
  return new HoldfastError('invalid-argument', `${what}: ${why}`);
}
