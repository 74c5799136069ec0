/** Parses the options of the commands. */
import { readFile } from 'node:fs/promises';
import type { Command } from 'commander';
import { nearestName } from '../../src/base/index.ts';
import { numberOption } from '../../src/cli/option-values.ts';
import { usageError } from '../../src/cli/exit.ts';

export type Format = 'simple' | 'json';

/** Returns the output format that the global option `-w` selects. */
export function formatOf(command: Command): Format {
  const { writeOut } = command.optsWithGlobals<{ writeOut: string }>();
  if (writeOut === 'simple' || writeOut === 'json') return writeOut;
  throw usageError(`unknown output format '${writeOut}': -w takes simple or json`);
}

/** Returns the item of `known` named `text`, or throws a usage error that lists the valid names. */
export function oneOf<T>(option: string, text: string, known: Readonly<Record<string, T>>): T {
  const found = Object.hasOwn(known, text) ? known[text] : undefined;
  if (found !== undefined) return found;
  const names = Object.keys(known).join(', ');
  const meant = nearestName(text, Object.keys(known));
  const hint = meant === undefined ? '' : ` (did you mean '${meant}'?)`;
  throw usageError(`${option} takes one of ${names}, not '${text}'${hint}`);
}

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file or folder',
  EISDIR: 'it is a folder',
  ENOTDIR: 'a part of its path is no folder',
  EACCES: 'that is not allowed',
  EPERM: 'that is not allowed',
  ENOSPC: 'the disk is full',
};

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const code = 'code' in error ? String(error.code) : '';
  return REASONS[code] ?? error.message;
}

/** Converts a file system error into a usage error that names the file. */
export function fileError(what: string, path: string, error: unknown): Error {
  const reason = reasonOf(error);
  return usageError(`cannot ${what} '${path}': ${reason}`);
}

/** Reads a file that an option names. */
export async function readText(file: string): Promise<string> {
  try {
    return await readFile(file, 'utf8');
  } catch (error) {
    throw fileError('read', file, error);
  }
}

/** Quotes the text as one shell word. */
export function shellWord(text: string): string {
  return /^[\w./@%+=:,-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

export function numberUpTo(option: string, text: string, max: number): number {
  const value = numberOption(option, text);
  if (value > max) throw usageError(`${option} takes 1 to ${max}, not ${value}`);
  return value;
}

/** Parses `--faults`: `all`, or a list. `where` is appended to the error's list of known groups. */
export function groupsOf<Group extends string>(
  text: string,
  known: readonly Group[],
  where = '',
): readonly Group[] {
  if (text === 'all') return known;
  const found = text.split(',').map((name) => known.find((group) => group === name.trim()));
  const groups = found.flatMap((group) => group ?? []);
  if (groups.length === found.length) return [...new Set(groups)];
  throw usageError(`--faults takes all, or some of ${known.join(',')}${where}, not '${text}'`);
}
