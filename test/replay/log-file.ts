/**
 * The files of recorded logs: JSON, compressed with Brotli. Bytes are stored as strings with one
 * character for each byte, so reading a log needs none of the registry's encoders.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { LEVELS, supports } from '../../src/base/index.ts';

/** A log entry. It has one of `command`, `level`, `note` and `seed`. */
export interface Entry {
  readonly index: number;
  readonly term: number;
  /** Cluster time in ms. */
  readonly time: number;
  readonly command?: string;
  /** The level to which the cluster rises. */
  readonly level?: number;
  /** A leader's note of its wall clock. */
  readonly note?: string;
  /** The snapshot with which a recovered cluster begins. It replaces the state. */
  readonly seed?: string;
  /** The part of the entry that an operator has marked to skip, or the start of its name. */
  readonly skip?: string;
}

/** What a build made of an entry. */
export interface Outcome {
  /** Absent unless the entry is a command. */
  readonly result?: string;
  /** The hash of the snapshot after the entry. Absent unless the entry is a checkpoint. */
  readonly snapshot?: string;
}

export interface RecordedEntry extends Entry, Outcome {
  /** The later releases whose outcome differs from that of the release before, oldest first. */
  readonly changes?: readonly (Outcome & { readonly release: string })[];
}

/** The registry with hosted machines, or a machine that replaces the registry. */
export type Subject = 'registry' | 'machine';

/** A sequence of entries that begins with an empty state. */
export interface Section {
  readonly name: string;
  readonly subject: Subject;
  readonly entries: readonly RecordedEntry[];
}

export interface RecordedLog {
  /** The highest level in the log. */
  readonly level: number;
  /** The release that recorded the outcomes, followed by those that were compared with it. */
  readonly releases: readonly string[];
  readonly sections: readonly Section[];
}

/** Each level has a main log. From the level with jobs on, it has another one for them. */
export type Part = 'level' | 'jobs';

export const JOB_LEVELS: typeof LEVELS = LEVELS.filter(({ level }) => supports(level, 'jobs'));

export function pathOfLog(level: number, part: Part = 'level'): string {
  return `test/replay/logs/${part}-${level}.json.br`;
}

export function commandToRecord(level: number, part: Part): string {
  return `\`npm run record:log -- ${part === 'jobs' ? '--jobs ' : ''}${level}\``;
}

export function readLog(level: number, part: Part = 'level'): RecordedLog {
  const path = pathOfLog(level, part);
  if (!existsSync(path)) {
    throw new Error(`${path} is missing: run ${commandToRecord(level, part)}`);
  }
  return JSON.parse(brotliDecompressSync(readFileSync(path)).toString()) as RecordedLog;
}

export function writeLog(log: RecordedLog, part: Part): void {
  const params = { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_QUALITY]: 10 };
  writeFileSync(pathOfLog(log.level, part), brotliCompressSync(JSON.stringify(log), { params }));
}

export function toText(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}

export function toBytes(text: string): Uint8Array {
  return Buffer.from(text, 'latin1');
}
