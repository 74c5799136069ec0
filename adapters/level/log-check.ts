/**
 * Detects damage in LevelDB's write-ahead log, which LevelDB itself skips when it opens. After a
 * crash, skipping may be right: the last write was torn and never acknowledged. But if a later
 * write follows, the damaged write was complete and acknowledged, since each write waits for its
 * fsync. Skipping it would silently drop entries.
 */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { HoldfastError } from '../../src/base/index.ts';
import { corruptDataError } from '../../src/log-store/index.ts';
import { isMissing } from './files.ts';
import { verifyStored } from './keys.ts';
import {
  beginsWrite,
  endsWrite,
  fragmentAt,
  HEADER_BYTES,
  nextOffset,
  writeBeginsAfter,
} from './log-file.ts';
import { readManifest, readManifestFiles } from './manifest.ts';
import { putsIn } from './write-batch.ts';

/**
 * Reassembles the write at offset `begin` from its fragments, without verifying their checksums.
 */
function writeAt(log: Buffer, begin: number): Buffer {
  const parts: Buffer[] = [];
  let at = begin;
  while (at + HEADER_BYTES <= log.length) {
    const end = at + HEADER_BYTES + log.readUInt16LE(at + 4);
    parts.push(log.subarray(at + HEADER_BYTES, end));
    if (endsWrite(log[at + 6])) break;
    at = nextOffset(end);
  }
  return Buffer.concat(parts);
}

/**
 * Returns the error for the damaged write at offset `begin`. It names the damaged entry or record
 * if the write can still be parsed; otherwise `found` describes the damage.
 */
function damageOf(log: Buffer, begin: number, found: string): HoldfastError {
  try {
    for (const { key, value } of putsIn(writeAt(log, begin))) verifyStored(key, value);
  } catch (error) {
    if (error instanceof HoldfastError) return error;
  }
  return corruptDataError('entry', found);
}

/**
 * Returns the error for damage in one log file, if any. `isLast` means that no later file contains
 * a write, so this file may end with a torn write.
 */
function damageIn(log: Buffer, isLast: boolean): HoldfastError | undefined {
  let at = 0;
  // The file offset of the write to which the last valid fragment belongs.
  let write = 0;
  while (at < log.length) {
    const fragment = fragmentAt(log, at);
    if (fragment === undefined) {
      if (isLast && !writeBeginsAfter(log, at + 1)) return undefined;
      const begin = beginsWrite(log[at + 6]) ? at : write;
      return damageOf(log, begin, `bad fragment at ${at}, later writes follow it`);
    }
    if (beginsWrite(fragment.type)) write = at;
    at = nextOffset(fragment.end);
  }
  return undefined;
}

/**
 * The bytes of a log file; empty when another process that has the directory open has just removed
 * it.
 */
function readLog(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    if (isMissing(error)) return Buffer.alloc(0);
    throw error;
  }
}

/** Finds damage in the log files of a LevelDB directory; a torn last write does not count. */
export function findLogDamage(directory: string): HoldfastError | undefined {
  const manifest = readManifest(directory, readManifestFiles(directory));
  // Skip obsolete log files: a file that LevelDB has deleted may reappear after a power cut.
  const oldest = manifest.type === 'whole' ? manifest.oldestLog : 0;
  const logs = readdirSync(directory)
    .filter((name) => /^\d+\.log$/.test(name))
    .map((name) => ({ name, number: Number.parseInt(name, 10) }))
    .filter(({ number }) => number >= oldest);
  let laterWrites = false;
  for (const { name } of logs.toSorted((one, other) => other.number - one.number)) {
    const log = readLog(join(directory, name));
    const damage = damageIn(log, !laterWrites);
    if (damage !== undefined) return damage;
    laterWrites ||= fragmentAt(log, 0) !== undefined;
  }
  return undefined;
}
