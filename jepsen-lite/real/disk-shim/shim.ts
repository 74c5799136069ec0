/** Compiles the library that intercepts a process's disk access; see `source.ts`. */
import { execFileSync } from 'node:child_process';
import { existsSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { unreachable } from '../../../src/base/index.ts';
import type { DiskFault } from '../../faults/fault.ts';
import { SOURCE } from './source.ts';

const COMPILERS: readonly (readonly string[])[] = [['cc'], ['gcc'], ['clang']];

export interface ShimSettings {
  /** Access to files below this directory is intercepted. */
  readonly directory: string;
  /** While this file exists, the disk misbehaves; see `setShimFault`. */
  readonly troubleFile?: string;
  /** The file to which the library logs every call that changes files. */
  readonly journalFile?: string;
  /** A file elsewhere whose changes are also recorded in the journal. */
  readonly progressFile?: string;
}

export class DiskShim {
  readonly #library: string;

  private constructor(library: string) {
    this.#library = library;
  }

  /**
   * Builds the library in `home`. Returns a sentence with the reason if that fails: no compiler
   * works, or processes do not load the library.
   */
  static build(home: string): DiskShim | string {
    if (process.platform !== 'linux') return 'a library between a process and its disk needs Linux';
    const source = join(home, 'disk-shim.c');
    const library = join(home, 'disk-shim.so');
    writeFileSync(source, SOURCE);
    const flags = ['-O1', '-shared', '-fPIC', '-o', library, source, '-ldl', '-lpthread'];
    const isCompiled = COMPILERS.some(([command, ...options]) => {
      return runs(command!, [...options, ...flags]);
    });
    if (!isCompiled) return 'no C compiler works here (cc, gcc or clang)';
    return new DiskShim(library);
  }

  /** The environment variables that a process needs. */
  environment(settings: ShimSettings): Record<string, string> {
    const { directory, troubleFile = '', journalFile = '', progressFile = '' } = settings;
    return {
      LD_PRELOAD: this.#library,
      HOLDFAST_DISK_DIRECTORY: directory,
      HOLDFAST_DISK_TROUBLE: troubleFile,
      HOLDFAST_DISK_JOURNAL: journalFile,
      HOLDFAST_DISK_PROGRESS: progressFile,
    };
  }
}

function runs(command: string, options: readonly string[]): boolean {
  try {
    execFileSync(command, options, { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}

/** A disk fault, or `stuckSync`: syncs block, while writes still reach the page cache. */
export type ShimFault = DiskFault['how'] | { readonly type: 'stuckSync' };

/** Sets the disk fault for the process's next calls; undefined ends it. */
export function setShimFault(troubleFile: string, how: ShimFault | undefined): void {
  if (how === undefined) {
    rmSync(troubleFile, { force: true });
    return;
  }
  // Renamed into place, so that a reader always finds the whole file.
  writeFileSync(`${troubleFile}.new`, wordsOf(how));
  renameSync(`${troubleFile}.new`, troubleFile);
}

function wordsOf(how: ShimFault): string {
  switch (how.type) {
    case 'slow':
      return `slow ${Math.round(how.latencyMs)}`;
    case 'stuck':
      return 'stuck';
    case 'stuckSync':
      return 'stuck sync';
    case 'error':
      return how.written ? 'sync' : 'write';
    case 'full':
      return 'full';
    default:
      return unreachable(how);
  }
}

/** The number of the process's calls that the disk fault has hit so far. */
export function shimFaultHits(troubleFile: string): number {
  const hits = `${troubleFile}.hits`;
  return existsSync(hits) ? statSync(hits).size : 0;
}
