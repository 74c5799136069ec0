/** Output files that options name. They are checked before the work begins, not after it. */
import { accessSync, constants, existsSync, mkdtempSync, rmdirSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { usageError } from '../../src/cli/exit.ts';
import { makeMissingDirectories } from '../../src/log-store/directory.ts';
import { formatLine } from '../history/format.ts';
import type { RunRecord } from '../simulation/run-record.ts';
import { fileError } from './options.ts';

/** Checks that the file can be written later, and creates its directories. */
export function prepareFile(option: string, path: string | undefined): void {
  if (path === undefined) return;
  checkNotDash(option, path);
  if (path === '') throw usageError(`${option} takes the name of a file`);
  if (!existsSync(path)) {
    prepareDirectory(option, dirname(path));
    return;
  }
  if (statSync(path).isDirectory()) throw usageError(`${option}: '${path}' is a folder`);
  mustBeWritable(option, path);
}

/** Creates the directory unless it exists. */
export function prepareDirectory(option: string, path: string): void {
  checkNotDash(option, path);
  try {
    makeMissingDirectories(path);
  } catch (error) {
    throw fileError(`make the folder of ${option},`, path, error);
  }
  try {
    // A test write is the only reliable check: for root, file permissions say nothing.
    rmdirSync(mkdtempSync(join(path, '.jepsen-lite-')));
  } catch (error) {
    throw fileError(`write ${option},`, path, error);
  }
}

/** Rejects `-` as a file name, since stdout is reserved for the command's results. */
function checkNotDash(option: string, path: string): void {
  if (path === '-') throw usageError(`${option} takes a name, not '-': stdout has the results`);
}

function mustBeWritable(option: string, path: string): void {
  try {
    accessSync(path, constants.W_OK);
  } catch (error) {
    throw fileError(`write ${option},`, path, error);
  }
}

/** @throws ExitError with the error of the file system */
export async function writeText(path: string, text: string): Promise<void> {
  try {
    await writeFile(path, text);
  } catch (error) {
    throw fileError('write', path, error);
  }
}

/** Writes the history of a run to the file that `--history` names, one operation a line. */
export async function writeHistory(record: RunRecord, path: string | undefined): Promise<void> {
  if (path === undefined) return;
  await writeText(path, record.history.map((operation) => `${formatLine(operation)}\n`).join(''));
}

/** Writes the report of a run to the file that `--report` names. */
export async function reportIfWanted(
  record: RunRecord | undefined,
  path: string | undefined,
): Promise<void> {
  if (record === undefined || path === undefined) return;
  // Imported lazily, since most runs write no report.
  const { writeReport } = await import('../report/report.ts');
  try {
    await writeReport(record, path);
  } catch (error) {
    throw fileError('write the report', path, error);
  }
}
